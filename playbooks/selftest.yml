---
# ansible-playbook playbooks/selftest.yml [-e only=networks,backup] [-e cut_power=node2] [-e page=selftest.html] [-e json_file=selftest.json]
# ansible-playbook playbooks/selftest.yml -e share=report.md
# ansible-playbook playbooks/selftest.yml -e only=cleanup
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: selftest
    need_pacemaker: "{{ ha_enabled | default(true) }}"

- name: Test the cluster
  hosts: "{{ query('cairn.hci.decided', '_asked.answering') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Test the cluster
      ansible.builtin.import_role:
        name: cairn.hci.selftest
      vars:
        _selftest_only: "{{ only | default([], true) | cairn.hci.comma_separated }}"
        _selftest_cut_power: "{{ cut_power | default('', true) }}"
        _selftest_keep_image: "{{ keep_image | default(false, true) | bool }}"

- name: Report what has held
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars:
    # The manager names a file that it offers with the run. The files of an AWX job vanish, so a node keeps the page then.
    selftest_kept: "{{ lookup('ansible.builtin.env', 'CAIRN_PAGE') }}"
    selftest_host: "{{ inventory_hostname if awx_job_id is defined else 'localhost' }}"
    selftest_name: cairn-selftest-{{ _selftest_run.report.started[:16] | replace(' ', '-') | replace(':', '') }}.html
    selftest_default: "{{ ('/var/log/' if awx_job_id is defined else '~/') ~ selftest_name }}"
    selftest_page: "{{ page | default(selftest_kept, true) | default(selftest_default, true) | expanduser | realpath }}"
    selftest_where: >-
      {{ 'The page is with this run in the history of the console, and in ' if selftest_kept else 'The page is '
      }}{{ selftest_page }}{{ ' on ' ~ selftest_host if selftest_host != 'localhost' else '' }}
  tasks:
    - name: Write the page
      ansible.builtin.copy:
        content: "{{ _selftest_run.page }}"
        dest: "{{ selftest_page }}"
        mode: "0644"
      delegate_to: "{{ selftest_host }}"
      vars:
        ansible_become: "{{ selftest_host != 'localhost' and hostvars[selftest_host].ansible_become | default(false) }}"
      diff: false
      register: selftest_written
      # The table matters more.
      failed_when: false
      ignore_unreachable: true
      when: not ansible_check_mode and only | default('') != 'cleanup'

    - name: Publish the results
      ansible.builtin.import_tasks: steps/publish.yml
      vars:
        publish_name: cairn_selftest
        publish_data: "{{ _selftest_run.report }}"
        publish_lines: "{{ _selftest_run.lines + ([] if selftest_written is skipped else [selftest_note]) }}"
        selftest_note: "{{ selftest_where if selftest_written.dest is defined else 'The page was not written: ' ~ selftest_written.msg }}"

    - name: Write the page to share
      ansible.builtin.copy:
        content: "{{ _selftest_run.shared }}"
        dest: "{{ share | expanduser | realpath }}"
        mode: "0644"
      delegate_to: localhost
      vars:
        ansible_become: false
      when: share | default('', true) | length > 0

    - name: Fail if a check has failed
      ansible.builtin.fail:
        msg: "{{ _selftest_run.faults | join('\n') }}"
      when: _selftest_run.faults | length > 0
