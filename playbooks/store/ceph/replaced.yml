---
- name: Get the OSDs in the cluster's map
  cairn.hci.ceph_osd_map_info:
  register: node_map

- name: Find the lost OSDs
  cairn.hci.verb:
    checks: [lost_osds]
  register: node_found

- name: Destroy the lost OSDs, unless they have the last copy of some data
  cairn.hci.ceph_osd_map:
    osds: "{{ node_found.lost | cairn.hci.named({'state': 'destroyed'}, 'id') }}"
  when: node_found.lost | length > 0

- name: Remove the lost OSDs from the cluster
  cairn.hci.ceph_osd_map:
    osds: "{{ node_found.lost | cairn.hci.named({'state': 'absent'}, 'id') }}"
  when: node_found.lost | length > 0 and not ansible_check_mode
