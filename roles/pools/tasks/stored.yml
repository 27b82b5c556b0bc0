---
- name: Install cairn-stored
  cairn.hci.config_file:
    files:
      - path: /usr/local/lib/cairn/stored.py
        content: "{{ 'programs.agent.stored' | cairn.hci.launcher(daemon=true) }}"
        unit: cairn-stored.service
      - path: /etc/systemd/system/cairn-stored.service
        content: "{{ lookup('ansible.builtin.file', 'cairn-stored.service', rstrip=false) }}"
        unit: cairn-stored.service
  register: _pools_stored

- name: Start cairn-stored
  ansible.builtin.systemd_service:
    name: cairn-stored.service
    state: "{{ (_pools_stored is changed) | ternary('restarted', 'started') }}"
    enabled: true
  when: _pools_stored is changed or not cairn_node.services['cairn-stored.service'].ready
  register: _pools_stored_started
  # In check mode, the unit may not be installed yet.
  failed_when: _pools_stored_started is failed and not ansible_check_mode
