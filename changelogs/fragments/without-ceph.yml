---
major_changes:
  - A cluster can do without Ceph. An inventory that has ``storage_pools`` and no disks for Ceph keeps its records in Debian's etcd. An existing
    cluster keeps its Ceph.
