---
- name: Reload SSH
  ansible.builtin.systemd_service:
    name: ssh.service
    state: reloaded

# Playbooks that the manager runs carry on.
- name: Restart the manager
  ansible.builtin.systemd_service:
    name: cairn-manager.service
    state: restarted
    daemon_reload: true
  # In check mode, the unit may not be installed yet.
  when: not ansible_check_mode

- name: Wait until the manager answers
  ansible.builtin.uri:
    url: https://127.0.0.1:{{ lookup('cairn.hci.checked', 'manager_port') }}/login
    validate_certs: false
  listen: Restart the manager
  register: _manager_answer
  until: _manager_answer is succeeded
  retries: 60
  delay: 1
  when: not ansible_check_mode
