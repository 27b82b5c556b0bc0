---
bugfixes:
  - base - Packages are also found on a system whose image was built less than an hour ago.
  - ceph_flag - The flag ``pause`` is recognized, so ``cluster_start.yml`` no longer leaves a paused cluster paused.
