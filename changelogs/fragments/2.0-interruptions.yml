---
major_changes:
  - >-
    Work on a VM that is interrupted is named in the status, and the nodes finish or undo it within a minute: snapshots, backups, disk moves,
    renamings, clones, imports, removals and the trash. A half rollback or restore keeps the VM off until you repeat it.
breaking_changes:
  - >-
    Before you upgrade, finish a rollback, restore, renaming or disk move that was interrupted, by running it again with the old release.
  - >-
    A disk with the cache mode ``writeback`` no longer moves out of Ceph while its VM runs, because it could lose writes there. Stop the VM for the
    move, or give the disk ``cache: none`` and restart the VM first. In a cluster with ``storage_pools``, new disks in Ceph get ``none``.
bugfixes:
  - A guest no longer stays paused, or loses its later writes, if a node is lost while it switches to a moved disk.
  - A renaming no longer starts a VM that is half rolled back.
  - A start during an interrupted rollback is refused, and no longer keeps the VM from starting after the rollback was repeated.
  - A SAS disk that is not ready counts as one that doesn't answer, also behind a RAID controller.
  - A new VM with the name of a removed one gets a new TPM, also on a node where that VM has run.
