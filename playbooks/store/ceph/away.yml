---
# `_away_nodes` come back, however long they are off, so Ceph must not replace their OSDs.
- name: Set noout for the node
  cairn.hci.ceph_flag:
    flags: "{{ _away_nodes | default([inventory_hostname]) | cairn.hci.named({'name': 'noout'}, 'node') }}"
