---
# ansible-playbook playbooks/undrain.yml -e node=node2
- name: Wake the sleeping nodes
  ansible.builtin.import_playbook: steps/wake.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: undrain

- name: Start the storage VM
  hosts: "{{ query('cairn.hci.decided', '_asked.given_with_storage_vm') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Start the storage VM
      ansible.builtin.import_tasks: rolling/start_storage_vm.yml

- name: Return the node to service
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars:
    undrain_names: "{{ node | default([]) | cairn.hci.comma_separated }}"
  tasks:
    - name: Record where the VMs run
      cairn.hci.settle:
        timeout: 0
      register: undrain_look

    - name: Move the VMs back
      cairn.hci.cluster_node:
        nodes: "{{ undrain_names | cairn.hci.named({'availability': 'returning'}) }}"
        cancel_on_exit: true
      register: undrain_begun

    - name: Wait until the VMs are back
      cairn.hci.settle:
        before: "{{ undrain_look.settled }}"
        nodes: "{{ undrain_names }}"
        timeout: "{{ undrain_timeout | default(3600) | int(3600) or 1 }}"

    - name: Wait until the OSDs of the node are up
      ansible.builtin.import_tasks: rolling/await_osds.yml
      vars:
        await_nodes: "{{ undrain_names }}"
        await_speaker: "{{ inventory_hostname }}"
      when: ansible_facts.cairn_node.has_ceph

    - name: Clear noout for the node
      cairn.hci.ceph_flag:
        flags: "{{ undrain_names | cairn.hci.named({'name': 'noout', 'state': 'absent'}, 'node') }}"
      when: ansible_facts.cairn_node.has_ceph

    - name: Record that the node is in service
      cairn.hci.cluster_node:
        nodes: "{{ undrain_names | cairn.hci.named({'availability': 'active'}) }}"
      register: undrain_done

    - name: Show the VMs that stay elsewhere
      ansible.builtin.debug:
        msg: "Not moved back, because of free capacity, vm_apart or vm_together: {{ undrain_away | join(', ') }}"
      vars:
        undrain_before: "{{ undrain_begun.nodes | map(attribute='returning_vms') | flatten }}"
        undrain_away: "{{ undrain_before | difference(undrain_done.nodes | map(attribute='vms') | flatten) }}"
      when: undrain_away | length > 0 and not ansible_check_mode
