---
- name: Stop the timer of the schedule
  ansible.builtin.systemd_service:
    name: cairn-schedule.timer
    state: stopped
    enabled: false
  when: not ha_scheduled

- name: Write or remove the units of the schedule
  cairn.hci.config_file:
    files: "{{ ha_schedule_files | map('combine', {'state': ha_scheduled | ternary('present', 'absent')}) }}"
  register: _ha_schedule

- name: Start the timer of the schedule
  ansible.builtin.systemd_service:
    name: cairn-schedule.timer
    state: restarted
    enabled: true
    daemon_reload: true
  when: ha_scheduled and (_ha_schedule is changed or not cairn_node.services['cairn-schedule.timer'].ready)
  register: _ha_timer
  # In check mode, the unit may not be installed yet.
  failed_when: _ha_timer is failed and not ansible_check_mode
