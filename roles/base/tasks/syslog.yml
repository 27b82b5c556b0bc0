---
- name: Configure where the journal is sent
  cairn.hci.config_file:
    files:
      - path: /etc/cairn/syslog.conf
        content: "{{ lookup('ansible.builtin.template', 'syslog.conf.j2') }}"
        unit: cairn-syslog.service
      - path: /etc/cairn/syslog-authority.pem
        content: "{{ __base_syslog.authority | default('', true) }}"
        state: "{{ __base_syslog.authority | default('') | ternary('present', 'absent') }}"
        unit: cairn-syslog.service
      - path: /etc/systemd/system/cairn-syslog.service
        content: "{{ lookup('ansible.builtin.file', 'cairn-syslog.service', rstrip=false) }}"
        unit: cairn-syslog.service
  register: _base_syslog_files

- name: Start sending the journal
  ansible.builtin.systemd_service:
    name: cairn-syslog.service
    state: restarted
    enabled: true
  when:
    - _base_syslog_files is changed or not cairn_node.services['cairn-syslog.service'].ready
    - not ansible_check_mode or '/etc/systemd/system/cairn-syslog.service' in cairn_node.files
