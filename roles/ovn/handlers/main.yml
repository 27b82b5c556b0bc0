---
- name: Reload systemd-networkd
  ansible.builtin.systemd_service:
    name: systemd-networkd.service
    state: reloaded
