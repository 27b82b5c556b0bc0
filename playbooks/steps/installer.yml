---
- name: Install Debian on nodes that run from memory
  hosts: "{{ groups['nodes'] | default([]) }}"
  gather_facts: false
  max_fail_percentage: 0 # any_errors_fatal would also end the run for a node that does not answer.
  tasks:
    - name: Install Debian on nodes that run from memory
      ansible.builtin.import_role:
        name: cairn.hci.installer
        rolespec_validate: false # The module checks its options, and the role preflight the variables.
      tags: installer
