---
# ansible-playbook playbooks/vm/cancel_migration.yml -e vms=web1,web2
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: cancel_migration
    cluster_lock: false # A drain that migrates has the lock.

- name: Cancel migrations
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars:
    cancel_names: "{{ vms | default([]) | cairn.hci.comma_separated }}"
  tasks:
    - name: Cancel the live migrations
      cairn.hci.migration:
        migrations: "{{ cancel_names | cairn.hci.named({'state': 'absent'}) }}"
      register: cancel_done

    - name: Show the VMs that were not migrating
      ansible.builtin.debug:
        msg: "No migration is under way for {{ cancel_idle | join(', ') }}."
      vars:
        cancel_idle: "{{ cancel_done.migrations | rejectattr('changed') | map(attribute='name') }}"
      when: cancel_idle | length > 0
