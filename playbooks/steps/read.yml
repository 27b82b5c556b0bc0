---
# After a mistake in an inventory, Ansible only warns, and runs with the hosts and variables that it has read so far.
# whole.yml, everything.yml and preflight.yml ask for more checks. After the first time, this play only has hosts if one refuses.
- name: Check the inventory and the command line
  hosts: "{{ query('cairn.hci.decided', 'starting') }}"
  gather_facts: false
  vars_files: [../vars/localhost.yml]
  tags: always
  tasks:
    - name: Check the inventory and the command line
      cairn.hci.verb:
        checks: [start]
      run_once: true
      register: _started
