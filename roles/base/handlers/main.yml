---
- name: Restart chrony
  ansible.builtin.systemd_service:
    name: chrony.service
    state: restarted
  when: not cairn_node.container and not (ansible_check_mode and 'chrony' in cairn_node.missing_packages)

- name: Apply the sysctl settings
  ansible.builtin.systemd_service:
    name: systemd-sysctl.service
    state: restarted
