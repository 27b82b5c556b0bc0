---
security_fixes:
  - ceph - The traffic of the OSDs is encrypted by default wherever guests can share Ceph's network, as they do with one network. ``site.yml``
    changes a running cluster over without a restart. With ``ceph_external``, a running VM changes over at its next migration.
breaking_changes:
  - >-
    ceph - Where Ceph's traffic is encrypted, the OSDs stop listening for protocol 1 when they next start. If you use the kernel's client
    yourself, map its images again, and mount CephFS with ``ms_mode=secure``, before the next reboot. For clients older than Linux 5.11, or
    with ``ms_mode=crc``, first set ``ceph_config: {global: {ms_service_mode: null, ms_bind_msgr1: null, rbd_default_map_options: null}}``.
    ``ceph_traffic_encrypted: false`` keeps everything as it was.
