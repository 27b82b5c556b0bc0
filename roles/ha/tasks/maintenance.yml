---
- name: Install cairn-maintenance
  cairn.hci.config_file:
    files:
      - {path: /usr/local/lib/cairn/maintenance.py, content: "{{ 'programs.agent.maintenance' | cairn.hci.launcher }}"}
      - {path: /etc/systemd/system/cairn-maintenance.service, content: "{{ lookup('ansible.builtin.file', 'cairn-maintenance.service', rstrip=false) }}"}

- name: Start cairn-maintenance
  ansible.builtin.systemd_service:
    name: cairn-maintenance.service
    state: started
    enabled: true
  when: not cairn_node.services['cairn-maintenance.service'].ready
  register: _ha_maintenance
  # In check mode, the unit may not be installed yet.
  failed_when: _ha_maintenance is failed and not ansible_check_mode
