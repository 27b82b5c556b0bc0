---
ceph_osd_devices: []
ceph_osd_placement: host
ceph_osd_filter: {}
ceph_osd_wipe: []
ceph_osd_encrypted: false
ceph_osd_db_devices: []
ceph_osds_per_device: 1
ceph_osd_memory: 4GiB
ceph_out_after: 600
ceph_pools:
  vms: {}
ceph_keys: {}
ceph_config: {}
ceph_timeout: 60
