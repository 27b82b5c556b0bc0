---
- name: Clear noout for the node
  cairn.hci.ceph_flag:
    flags: "{{ _away_nodes | default([inventory_hostname]) | cairn.hci.named({'name': 'noout', 'state': 'absent'}, 'node') }}"
  register: store_released
