---
# Without this file, the node is not a member for preflight any more.
- name: Remove the configuration with the old address
  ansible.builtin.file:
    path: /etc/ceph/ceph.conf
    state: absent
