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
    - name: Move the VMs away
      ansible.builtin.import_tasks: node/empty.yml
      vars: {_drain_leaves: "{{ leave_vms | default(false, true) | bool }}"}

    - name: Let the store wait for the node
      ansible.builtin.import_tasks: store/part.yml
      vars: {store_part: away, _away_nodes: "{{ drain_names }}"}

- name: Stop the storage VM
  hosts: "{{ query('cairn.hci.decided', '_asked.given_with_storage_vm') }}"
  gather_facts: false
  # One at a time, because the storage may tolerate the loss of one, but not of two.
  serial: 1 # A node that fails or becomes unreachable ends the run, unless any_errors_fatal is set.
  tasks:
    - name: Stop the storage VM
      ansible.builtin.import_tasks: rolling/stop_storage_vm.yml
