---
minor_changes:
  - >-
    Whatever changes a VM or holds it still claims it first: migrations, snapshots, schedules, backups, mirroring, exports, clones, rollbacks,
    renames, restores, disk moves and power. The second one waits and says for what; timers are postponed. A power-off never waits.
  - "``vm/snapshot.yml``, ``vm/remove_snapshot.yml``, ``vm/rollback.yml`` and ``vm/export.yml`` no longer take the cluster's lock."
  - vm_power - ``step_since`` makes a request a step of a longer operation.
bugfixes:
  - manager - A node that reboots leaves no traceback in the journal.
  - >-
    A snapshot during a migration no longer pauses the VM until the copy ends, and can no longer resume the copy, which let the VM run twice.
  - A rollback, restart, rename or restore no longer starts a VM that somebody has switched off meanwhile.
  - A snapshot that was interrupted no longer ends a later pause of its VM.
  - A snapshot of several disks is taken again if its VM was shut down meanwhile, because the disks could be of different moments.
  - vm_power - Stopping a VM that Pacemaker is about to start keeps it off, and starting one that it is about to stop starts it again.
