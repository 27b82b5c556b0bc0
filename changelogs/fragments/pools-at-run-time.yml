---
minor_changes:
  - vm - The option ``disks_on`` keeps a VM on the node that has its local disks. A live migration or a drain takes these disks along.
  - health_info - The status, the verification, the usage report and the console show the pools outside Ceph, and report one that is silent or full.
