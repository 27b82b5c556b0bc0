---
- name: Set OSD flags so that no data moves
  cairn.hci.ceph_flag:
    flags: [{name: noout}, {name: norebalance}, {name: nobackfill}, {name: norecover}]
