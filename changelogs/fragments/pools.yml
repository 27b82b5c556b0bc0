---
major_changes:
  - pools - New role for disks outside Ceph. ``storage_pools`` declares pools on a node's own disks (thin LVM), on NFS, and on a SAN (iSCSI or
    Fibre Channel), and ``vm_disks[].pool`` names them like a pool of Ceph. A variable ``storage_pools`` of another role is ignored, with a warning.
