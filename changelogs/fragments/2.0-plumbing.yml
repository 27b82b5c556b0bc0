---
minor_changes:
  - base - The nodes get the package ``python3-libnbd``, with which they read and back up disks outside Ceph.
  - base, manager - The nodes and the manager get the packages ``python3-xxhash`` and ``python3-zstandard``, with which they read XVA files.
  - xcp.yml - The controller no longer needs the Python package ``XenAPI``.
breaking_changes:
  - import.yml - The controller needs the Python packages ``xxhash`` and ``zstandard`` to read an XVA file of its own. Install ``requirements.txt`` again.
bugfixes:
  - manager - A tab or another control character in the text of a problem no longer makes Prometheus reject all of the manager's metrics.
  - manager, report.yml - The memory that a node has for VMs no longer includes what it keeps for restic. Preflight always left that out.
