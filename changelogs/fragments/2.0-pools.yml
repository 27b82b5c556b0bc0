---
minor_changes:
  - pools - An array with an iSCSI target for each port gets all its paths; write such portals as ``ADDRESS/TARGET``.
  - >-
    pools - A snapshot of a large disk on NFS no longer stops its VM for minutes. New disks have larger clusters; older ones get a larger cache when their
    VM next starts or migrates, or, with ``vm_node`` or ``vm_ha: false``, at the first start after a change of its disks.
  - >-
    pools - A mirrored disk catches up five times as fast, and a node fetches only three at a time. ``copy_timeout`` of ``vm/pair.yml`` only counts
    while nothing is copied.
  - etcd - The members compare their data at each start and every hour. The first ``site.yml`` restarts them, one after another.
breaking_changes:
  - >-
    vm - A live move is refused if it would fill a thin pool with over 256 GiB of zeros, as for a large, mostly empty disk that goes to a local pool. Stop
    the VM for the move. For a disk that leaves a local, SAN or mirrored pool for Ceph or NFS, a restart or a migration after the upgrade is enough.
  - >-
    pools - A local pool takes no snapshots once 75 % of its metadata is in use, because a full one stops all its VMs. The status reports that. New pools keep
    room for the metadata to grow. For an older one, delete snapshots, or add a device and run ``site.yml``.
  - >-
    pools - A new device, node or pair of a mirrored pool whose sector size differs from that of the others is refused. Such a pair kept losing a copy.
    ``site.yml`` names the nodes that differ already; move their copies with ``vm/pair.yml``.
bugfixes:
  - vm - A live move from a local, SAN or mirrored pool, or from a raw file, checks the room in the new pool, and no longer writes the empty parts.
  - vm - A live move of a busy disk to a slower pool ends.
  - ha - A VM whose NFS server has dropped its locks, as after an outage of the network, is restarted. It stayed paused for good.
  - >-
    vm - A VM with ``vm_node`` or ``vm_ha: false`` that an I/O error has paused is resumed when its storage works again.
  - pools - A device with another sector size than the rest of its pool is refused before it is erased.
  - pools - On Debian 13, the error about a volume group that can't be read has LVM's reason.
