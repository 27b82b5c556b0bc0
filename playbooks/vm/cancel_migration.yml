---
# ansible-playbook playbooks/vm/cancel_migration.yml -e vms=web1,web2
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    cluster_lock: false # The run that migrates has the lock.

- name: Cancel migrations
  hosts: speakers[0]
  gather_facts: false
  vars:
    cancel_names: "{{ vms | default([]) | cairn.hci.comma_separated }}"
  tasks:
    - name: Fail if no VM is given
      ansible.builtin.assert:
        that: cancel_names | length > 0
        fail_msg: No VM is given; pass those that should stay where they are, such as -e vms=web1,web2.
        quiet: true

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
