---
- name: Fail if the run would leave out nodes
  ansible.builtin.import_playbook: whole.yml

- name: Wake the sleeping nodes
  ansible.builtin.import_playbook: wake.yml

- name: Check the inventory and the nodes
  hosts: nodes
  gather_facts: false
  tasks:
    # AWX passes statistics on to the later jobs of a workflow: here, from the check to the run that somebody has approved.
    - name: Record which commit is checked
      ansible.builtin.set_stats:
        data: {checked_revision: "{{ awx_project_revision }}"}
      run_once: true
      when: ansible_check_mode and awx_project_revision is defined
      tags: always

    - name: Fail if this is not what was approved
      ansible.builtin.assert:
        that: checked_revision == awx_project_revision
        fail_msg: >-
          Nothing was changed: the check was of commit {{ checked_revision[:8] }}, but the project is now at {{ awx_project_revision[:8] }};
          start the workflow again.
        quiet: true
      run_once: true
      when: not ansible_check_mode and checked_revision is defined and awx_project_revision is defined
      tags: always

    - name: Check the inventory and the nodes
      ansible.builtin.import_role:
        name: cairn.hci.preflight
        rolespec_validate: false # It checks the variables of all roles itself, and reports each mistake once.
      tags: always
