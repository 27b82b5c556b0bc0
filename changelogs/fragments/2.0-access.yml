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
  - >-
    remove_osd.yml, replace_disk.yml, remove_node.yml - The data on the old disk is overwritten with zeros, which takes hours on a hard disk.
    To keep it, pass ``-e wipe=false``, or ``-e erase=false`` to ``replace_disk.yml``.
  - >-
    services, ceph - A client that is deleted from ``services_clients`` or ``ceph_keys`` loses its key; its data stays. The first run also
    revokes the keys ``client.served.*`` of clients that you deleted earlier, so declare those again that are still in use. Users of S3 and
    entries of ``ceph_keys`` that you deleted earlier can't be told from those made by hand; list them once with ``state: absent``.
  - >-
    The SSH keys of the manager and the storage VMs follow their ``vm_ssh_keys``, or else ``base_ssh_keys``, and a key that leaves the inventory
    leaves them. The first run names their other keys; remove those of people who have left.
