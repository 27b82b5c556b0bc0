---
- name: Fail if the quorum needs this monitor
  cairn.hci.ceph_mon:
    name: "{{ inventory_hostname }}"
    state: absent
  check_mode: true
  changed_when: false
  when: ansible_facts.cairn_node.ceph.external is none
