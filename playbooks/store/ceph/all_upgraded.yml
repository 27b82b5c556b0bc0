---
- name: Require Ceph 18
  cairn.hci.step:
    ceph_release:
      name: reef
  when: ansible_facts.cairn_node.ceph.external is none
