---
# Only monitors have it. First, because an interrupted run begins again while there is a monitor.
- name: Remove the administrator's key
  ansible.builtin.file:
    path: /etc/ceph/ceph.client.admin.keyring
    state: absent

# Before the monitor, whose key it needs.
- name: Remove the Ceph manager
  cairn.hci.ceph_mgr:
    name: "{{ inventory_hostname }}"
    keyring: "{{ ceph_mon_keyring }}"
    state: absent
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"

- name: Remove the monitor
  cairn.hci.ceph_mon:
    name: "{{ inventory_hostname }}"
    state: absent
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
