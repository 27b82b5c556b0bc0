---
- name: Stop the OSDs
  ansible.builtin.systemd_service:
    name: ceph-osd.target
    state: stopped

- name: Stop the Ceph managers
  ansible.builtin.systemd_service:
    name: ceph-mgr.target
    state: stopped

- name: Stop the monitors
  ansible.builtin.systemd_service:
    name: ceph-mon.target
    state: stopped
