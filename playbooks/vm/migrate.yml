---
# ansible-playbook playbooks/vm/migrate.yml -e vms=web1,web2 [-e to=node3]
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: migrate
    need_lock: false # Each copy claims its VM.

- name: Migrate VMs
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars:
    migrate_names: "{{ vms | default([]) | cairn.hci.comma_separated }}"
  tasks:
    - name: Migrate the VMs
      ansible.builtin.import_tasks: ../steps/migrate.yml
      vars:
        migrate_wanted: "{{ migrate_names | cairn.hci.named({'to': to | default(none, true)}) }}"
