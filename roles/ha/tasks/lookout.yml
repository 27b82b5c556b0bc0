---
- name: Install cairn-lookout
  cairn.hci.config_file:
    files: "{{ ha_lookout_files | map('combine', {'unit': 'cairn-lookout.service'}) }}"
  vars:
    ha_lookout_files:
      - {path: /usr/local/lib/cairn/lookout.json, content: "{{ lookup('ansible.builtin.template', 'lookout.json.j2') }}"}
      - {path: /usr/local/lib/cairn/lookout.py, content: "{{ 'programs.agent.lookout' | cairn.hci.launcher(daemon=true) }}"}
      - {path: /etc/systemd/system/cairn-lookout.service, content: "{{ lookup('ansible.builtin.file', 'cairn-lookout.service', rstrip=false) }}"}
  register: _ha_lookout

- name: Start cairn-lookout
  ansible.builtin.systemd_service:
    name: cairn-lookout.service
    state: "{{ (_ha_lookout is changed) | ternary('restarted', 'started') }}"
    enabled: true
  when: _ha_lookout is changed or not cairn_node.services['cairn-lookout.service'].ready
  register: _ha_lookout_started
  # In check mode, the unit may not be installed yet.
  failed_when: _ha_lookout_started is failed and not ansible_check_mode
