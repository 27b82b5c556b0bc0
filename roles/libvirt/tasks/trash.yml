---
- name: Stop the timer of the trash
  ansible.builtin.systemd_service:
    name: cairn-trash.timer
    state: stopped
    enabled: false
  when: not libvirt_trash_expires

- name: Write or remove the units that empty the trash
  cairn.hci.config_file:
    files: "{{ libvirt_trash_files | map('combine', {'state': libvirt_trash_expires | ternary('present', 'absent')}) }}"
  register: _libvirt_trash

- name: Start the timer of the trash
  ansible.builtin.systemd_service:
    name: cairn-trash.timer
    state: restarted
    enabled: true
    daemon_reload: true
  when: libvirt_trash_expires and (_libvirt_trash is changed or not cairn_node.services['cairn-trash.timer'].ready)
  register: _libvirt_trash_timer
  # In check mode, the unit may not be installed yet.
  failed_when: _libvirt_trash_timer is failed and not ansible_check_mode
