---
# ansible-playbook playbooks/vm/migrate.yml -e vms=web1,web2 [-e to=node3]
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml

- name: Migrate VMs
  hosts: speakers[0]
  gather_facts: false
  vars:
    migrate_names: "{{ vms | default([]) | cairn.hci.comma_separated }}"
  tasks:
    - name: Fail if no VM is given
      ansible.builtin.assert:
        that: migrate_names | length > 0
        fail_msg: No VM is given; pass those to migrate, such as -e vms=web1,web2, and optionally the node, such as -e to=node3.
        quiet: true

    - name: Migrate the VMs
      ansible.builtin.import_tasks: ../steps/migrate.yml
      vars:
        migrate_wanted: "{{ migrate_names | cairn.hci.named({'to': to | default(none, true)}) }}"
