---
# ansible-playbook playbooks/drain.yml -e node=node2 [-e leave_vms=true]
- name: Wake the sleeping nodes
  ansible.builtin.import_playbook: steps/wake.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: drain

- name: Drain the node
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars:
    drain_names: "{{ node | default([]) | cairn.hci.comma_separated }}"
  tasks:
    - name: Record where the VMs run
      cairn.hci.settle:
        timeout: 0
      register: drain_look

    - name: Drain the node, unless something blocks it
      cairn.hci.cluster_node:
        nodes: "{{ drain_names | cairn.hci.named({'availability': 'drained'}) }}"
        leave_domains: "{{ leave_vms | default(false, true) | bool }}"
        storage_vms: "{{ groups['storage_vms'] | default([]) }}"
        cancel_on_exit: true

    - name: Wait until the node is empty
      cairn.hci.settle:
        before: "{{ drain_look.settled }}"
        timeout: "{{ drain_timeout | default(3600) | int(3600) or 1 }}"
        nodes: "{{ drain_names }}"
        empty: "{{ drain_names }}"

    # The node comes back, however long it is off, so Ceph must not replace its OSDs.
    - name: Set noout for the node
      cairn.hci.ceph_flag:
        flags: "{{ drain_names | cairn.hci.named({'name': 'noout'}, 'node') }}"
      when: ansible_facts.cairn_node.has_ceph

- name: Stop the storage VM
  hosts: "{{ query('cairn.hci.decided', '_asked.given_with_storage_vm') }}"
  gather_facts: false
  # One at a time, because the storage may tolerate the loss of one, but not of two.
  serial: 1 # A node that fails or becomes unreachable ends the run, unless any_errors_fatal is set.
  tasks:
    - name: Stop the storage VM
      ansible.builtin.import_tasks: rolling/stop_storage_vm.yml
