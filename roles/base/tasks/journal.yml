---
- name: Send the journal to the syslog server
  ansible.builtin.include_tasks: syslog.yml
  when: __base_syslog is truthy

- name: Stop sending the journal to a syslog server
  ansible.builtin.include_tasks: syslog_removed.yml
  when: __base_syslog is falsy and '/etc/systemd/system/cairn-syslog.service' in cairn_node.files
