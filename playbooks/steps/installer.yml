---
- name: Install Debian on nodes that run from memory
  hosts: "{{ groups['nodes'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Install Debian on nodes that run from memory
      ansible.builtin.import_role:
        name: cairn.hci.installer
        rolespec_validate: false # The module checks its options, and the role preflight the variables.
      tags: installer
