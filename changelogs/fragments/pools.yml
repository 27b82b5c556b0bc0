---
major_changes:
  - pools - New role for disks outside Ceph. ``storage_pools`` declares pools on a node's own disks (thin LVM), on NFS, and on a SAN (iSCSI or
    Fibre Channel), and ``vm_disks[].pool`` names them like a pool of Ceph. A variable ``storage_pools`` of another role is ignored, with a warning.
  - backup - Backs up disks in those pools in the same format, and reads only what has changed while the VM has been running. Any backup can be
    restored to any pool. The self-test's new part ``pools`` lets each node write to its pools.
breaking_changes:
  - domain - A disk in a volume group whose name begins with ``cairn-``, and doesn't end in ``-vg``, is taken for a volume of a pool. Rename such a group
    before the upgrade.
