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
  tasks:
    - name: Cancel the live migrations
      cairn.hci.step:
        run_verb:
          verb: migrations:cancel_migration
          answers: {vms: "{{ vms }}"}
          nodes: "{{ groups['nodes'] }}"
          storage_vms: []
      register: cancel_done

    - name: Show the VMs that were not migrating
      ansible.builtin.debug:
        msg: "{{ cancel_done.moved | first }}"
      when: cancel_done.moved is defined
