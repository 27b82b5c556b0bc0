---
# After a mistake in an inventory, Ansible only warns, and runs with the hosts and variables that it has read so far.
# If it has given up on its only file, the group all is empty.
- name: Read the inventory
  hosts: "{{ groups | list + ['localhost'] if ansible_limit is defined else groups['nodes'] | default([]) | ternary('nodes', 'localhost') }}"
  gather_facts: false
  tags: always
  tasks:
    - name: Fail if Ansible has read only a part of the inventory
      ansible.builtin.fail:
        msg: "{{ (query('cairn.hci.unread_inventory') + ['Nothing was changed.']) | join('\n') }}"
      # Several steps of a playbook import this one.
      when: _inventory_read is not defined and query('cairn.hci.unread_inventory') | length > 0
      register: _inventory_read
      run_once: true
