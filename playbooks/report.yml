---
# ansible-playbook playbooks/report.yml [-e days=90] [-e warn_days=60] [-e json_file=usage.json]
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: none
    cluster_lock: false
    need_pacemaker: false
    need_images: "{{ storage_pools | default(none) is mapping }}"

- name: Report usage and growth
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  tasks:
    - name: Record the usage
      cairn.hci.usage_report:
        declared: "{{ hostvars | cairn.hci.declared_usage(groups) }}"
        days: "{{ omit if days | default('') == '' else days }}"
      register: report_found

    - name: Publish the report
      ansible.builtin.import_tasks: steps/publish.yml
      vars:
        publish_name: cairn_usage
        publish_data: "{{ report_found.usage }}"
        publish_lines: "{{ report_found.usage | cairn.hci.usage_table }}"

    - name: Fail if something will be full soon
      ansible.builtin.assert:
        that: report_soon | length == 0
        fail_msg: "Full within {{ warn_days }} days: {{ report_soon | map(attribute='name') | join(', ') }}."
        quiet: true
      vars:
        report_soon: "{{ report_found.usage.limits | selectattr('full_on') | selectattr('days_left', 'le', warn_days | default(0) | int) }}"
      when: warn_days | default('') != ''
