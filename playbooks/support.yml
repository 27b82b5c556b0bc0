---
# ansible-playbook playbooks/support.yml [-e journal_hours=72] [-e journal_mib=10] [-e to=/home/me]
# It is needed when things are broken, so no fault of the cluster or of the inventory ends it. The archive names them.
- name: Check the options
  hosts: &controller "{{ ['all', 'localhost'] if ansible_limit is defined else 'localhost' }}"
  gather_facts: false
  vars_files: [vars/localhost.yml]
  vars: &options
    support_machines: "{{ (groups['nodes'] | default([]) + groups['storage_vms'] | default([]) + groups['manager'] | default([])) | unique }}"
    support_hours: "{{ journal_hours | default(24, true) | int(24) }}"
    support_mib: "{{ journal_mib | default(1, true) | int(1) }}"
    support_seconds: "{{ command_timeout | default(30, true) | int(30) }}"
  tasks:
    - name: Check the options
      cairn.hci.verb:
        checks: [support]
      run_once: true

- name: Get the state of the cluster
  hosts: "{{ groups['nodes'] | default([]) }}"
  gather_facts: false
  ignore_unreachable: true
  vars: *options
  tasks:
    - name: Get the state of the cluster
      ansible.builtin.import_tasks: steps/diagnose.yml

- name: Collect versions, status, journals and configuration
  hosts: "{{ support_machines }}"
  gather_facts: false
  ignore_unreachable: true
  vars: *options
  tasks:
    - name: Collect what the machine has
      vars:
        ansible_pipelining: true # A full disk has no room for a module.
      block:
        # With no_log, Ansible doesn't say why it can't.
        - name: Log in
          ansible.builtin.ping:
          become: &become "{{ true if 'nodes' not in group_names and ansible_user | default('root') != 'root' else omit }}"
          timeout: "{{ 2 * support_seconds }}"
          register: support_login
          failed_when: false

        - name: Collect versions, status, journals and configuration
          cairn.hci.step:
            support_info:
              hours: "{{ support_hours }}"
              mib: "{{ support_mib }}"
              timeout: "{{ support_seconds }}"
          become: *become
          timeout: "{{ 20 * support_seconds }}"
          register: support_found
          failed_when: false
          no_log: true # The inventory's secrets are still in it.
          when: support_login.ping is defined
      rescue: &go_on
        - name: Go on with the report
          ansible.builtin.meta: noop

- name: Write the archive
  hosts: *controller
  gather_facts: false
  vars_files: [vars/localhost.yml]
  vars: *options
  tasks:
    - name: Describe the cluster
      when: inventory_hostname == ansible_play_hosts_all[0] and groups['nodes'] | default([]) | length > 0
      block:
        - name: Keep the status
          ansible.builtin.set_fact:
            support_status: "{{ (hostvars | cairn.hci.status_table(groups)).splitlines() }}"
      rescue: *go_on

    - name: Write the archive
      cairn.hci.support_archive:
        folder: "{{ to | default('~/cairn-support', true) }}"
        machines: "{{ support_machines }}"
        status: "{{ support_status | default([]) }}"
      register: support_written
      run_once: true

    - name: Show where the archive is
      ansible.builtin.debug:
        msg: "{{ support_written.lines }}"
      run_once: true
