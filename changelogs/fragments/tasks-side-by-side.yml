---
major_changes:
  - manager - Tasks on different VMs run side by side, also during a drain, a rolling update or a change of the network. Power, changes of a VM, new VMs,
    removals, clones, renaming, snapshots, rollbacks, backups, migrations and images are calls that need no playbook.
minor_changes:
  - manager - Names, monitoring and the list of backups are updated by one run after many changes, and no longer by each change's own.
  - role vm - Its steps for disks and seeds are one task, and so are those of a removal.
  - node_info - Add the option ``only_vms``.
bugfixes:
  - vm - Only the VMs that differ are written to Pacemaker. A long run no longer stops a VM that somebody has started meanwhile.
  - role vm - A run leaves a VM alone that was changed, removed, started or stopped after the run began, and says so.
