---
minor_changes:
  - base - The nodes get the package ``python3-libnbd``, with which they read and back up disks outside Ceph.
  - xcp.yml - The controller no longer needs the Python package ``XenAPI``.
bugfixes:
  - manager - A tab or another control character in the text of a problem no longer makes Prometheus reject all of the manager's metrics.
