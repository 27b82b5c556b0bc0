---
bugfixes:
  - >-
    ``replace_disk.yml`` no longer fails with "may hold the last copy" while Ceph takes a few seconds to serve the data of the stopped OSD from others.
  - >-
    ``ceph_osd_map`` and ``ceph_osd_map_info`` no longer take an OSD that has just stopped for dispensable by the states that its placement groups had before.
