---
bugfixes:
  - >-
    ``replace_disk.yml`` no longer fails with "may hold the last copy" while Ceph takes a few seconds to serve the data of the stopped OSD from others.
  - >-
    ``ceph_osd_map`` no longer destroys an OSD that has just stopped, and ``ceph_osd_map_info`` no longer calls it ``dispensable``, before the other OSDs
    have reported that they serve its data.
