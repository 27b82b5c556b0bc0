---
major_changes:
  - Snapshots of whole VMs - All disks at one moment, with frozen file systems, by hand (``snapshot.yml``) or by a schedule (``vm_snapshots``).
    ``rollback.yml`` returns to one.
  - Clones - Any VM or snapshot can be the template of a new VM (``vm_from``, ``clone.yml``).
minor_changes:
  - Modules ``vm_snapshot``, ``vm_clone`` and ``vm_rename``.
  - rename.yml - Renames a VM with its disks and snapshots.
  - vm - A VM whose disks have clones is refused before anything of it is removed.
  - snapshots.yml, vm_snapshot_info - List snapshots with the space that they hold.
