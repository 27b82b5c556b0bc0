---
minor_changes:
  - base - The nodes get the package ``python3-libnbd``, with which they read and back up disks outside Ceph.
  - xcp.yml - The controller no longer needs the Python package ``XenAPI``.
