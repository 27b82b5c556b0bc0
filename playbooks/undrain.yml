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
    - name: Move the VMs back
      ansible.builtin.import_tasks: node/refill.yml
      vars: {_refill_seconds: "{{ undrain_timeout | default(3600) | int(3600) }}"}

    - name: Wait until the OSDs of the node are up
      ansible.builtin.import_tasks: store/part.yml
      vars: {store_part: await_osds, await_nodes: "{{ undrain_names }}"}

    - name: Let the store stop waiting for the node
      ansible.builtin.import_tasks: store/part.yml
      vars: {store_part: release, _away_nodes: "{{ undrain_names }}"}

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
