---
# Not ceph-osd.target: starting the OSDs would not start it, and later runs could not stop them with it.
- name: Stop the OSDs
  cairn.hci.ceph_osd_daemon:
    daemons: "{{ ansible_facts.cairn_node.ceph.osds | map(attribute='id') | cairn.hci.named({'running': false}, 'id') }}"
  when: ansible_facts.cairn_node.ceph.external is none
