---
- name: Install the program that finishes or undoes interrupted work
  cairn.hci.config_file:
    files: "{{ libvirt_settle_files }}"
  register: _libvirt_settle

- name: Start its timer
  ansible.builtin.systemd_service:
    name: cairn-settle.timer
    state: restarted
    enabled: true
    daemon_reload: true
  when: _libvirt_settle is changed or not cairn_node.services['cairn-settle.timer'].ready
  register: _libvirt_settle_timer
  # In check mode, the unit may not be installed yet.
  failed_when: _libvirt_settle_timer is failed and not ansible_check_mode

- name: Let the trash expire
  ansible.builtin.include_tasks: trash.yml
  when: libvirt_trash_expires or '/etc/systemd/system/cairn-trash.timer' in cairn_node.files | default({}, true)
