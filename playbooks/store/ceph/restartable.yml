---
# Ceph's units start only three times in 30 minutes, however well they run.
- name: Let Ceph's services start again
  ansible.builtin.command: systemctl reset-failed ceph-*
  changed_when: false
