---
- name: Fail if the run would leave out nodes, or is not what was approved
  ansible.builtin.import_playbook: whole.yml
  vars:
    _need_approval: true

- name: Wake the sleeping nodes
  ansible.builtin.import_playbook: wake.yml

- name: Check the inventory and the nodes
  hosts: nodes
  gather_facts: false
  max_fail_percentage: 0 # Otherwise, the plays of the VMs and the manager would run if a node became unreachable.
  tasks:
    - name: Check the inventory and the nodes
      ansible.builtin.import_role:
        name: cairn.hci.preflight
        rolespec_validate: false # It checks the variables of all roles itself, and reports each mistake once.
      tags: always
