---
- name: Give a job of AWX the cluster's inventory and host keys
  hosts: "{{ query('cairn.hci.decided', 'awx') }}"
  gather_facts: false
  become: true
  any_errors_fatal: true
  max_fail_percentage: 0
  tags: always
  tasks:
    - name: Ask for the manager's inventory
      cairn.hci.awx_job:
        step: ask

    - name: Choose between the manager's inventory and the project's
      cairn.hci.awx_job:
        step: choose
      run_once: true
      register: _awx_job

    - name: Say that the job uses the manager's inventory
      ansible.builtin.debug:
        msg: This job uses the manager's inventory, at commit {{ _awx_job.commit[:8] }}.
      run_once: true
      when: _awx_job.commit | length > 0

    # AWX passes statistics on to the later jobs of a workflow: here, from the check to the run that somebody has approved.
    - name: Record which commits are checked
      ansible.builtin.set_stats:
        data:
          checked_revision: "{{ awx_project_revision | default('') }}"
          checked_inventory: "{{ _awx_job.commit }}"
      run_once: true
      when: ansible_check_mode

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
