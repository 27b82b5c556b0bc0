---
# ansible-playbook playbooks/vm/delete_backups.yml -e of=... -e ids=...
# Made by `make docs`; edit its entry in playbooks/vars/verbs.yml, or its function in plugins/module_utils/verbs/.
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: none
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_lock: false # The VM is claimed instead.
    need_pacemaker: false

- name: Delete backups of a removed VM for good
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Delete the backups
      cairn.hci.step:
        run_verb:
          verb: former_backups:delete_backups
          answers:
            of: "{{ of | default('') }}"
            ids: "{{ ids | default('') }}"
          nodes: "{{ groups['nodes'] }}"
          storage_vms: "{{ groups['storage_vms'] | default([]) }}"
