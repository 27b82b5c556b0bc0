---
# Its modules don't load on Debian 13 as they are.
- name: Adapt Ceph's manager
  ansible.builtin.import_role:
    name: cairn.hci.ceph
    tasks_from: mgr
