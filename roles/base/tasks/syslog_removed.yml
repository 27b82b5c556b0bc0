---
- name: Stop sending the journal
  ansible.builtin.systemd_service:
    name: cairn-syslog.service
    state: stopped
    enabled: false

- name: Remove the queue of the journal's lines
  ansible.builtin.file:
    path: /var/spool/cairn-syslog
    state: absent

# The unit goes last, so that the next run finishes an interrupted one.
- name: Remove the syslog server's configuration
  cairn.hci.config_file:
    files:
      - {path: /etc/cairn/syslog.conf, state: absent}
      - {path: /etc/cairn/syslog-authority.pem, state: absent}
      - {path: /etc/systemd/system/cairn-syslog.service, state: absent}
