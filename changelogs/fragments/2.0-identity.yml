---
major_changes:
  - >-
    A VM has an identity, by which its backups, its kept disks and the trash go. A rename, a restore over it, its return from a backup, the trash or the
    second cluster, and a move to another cluster keep it. A new VM with an old name, a clone and a restored copy get their own. The first run of
    ``site.yml`` gives existing VMs theirs, without a restart.
breaking_changes:
  - >-
    vm - A new VM no longer gets the disks that have its name, such as those of a removed VM; the run is refused. To bring a removed VM back, or to use
    disks that you have made yourself, set ``vm_reuse_disks: true`` for it. Reverting a removal in the manager adds that line.
  - >-
    backup - A VM's first backup after the upgrade finds out which of the older ones are of the same disks. Only these are shown as its own, and expire.
    The others are kept, among them those from before a disk was moved. ``cairn-backup forget`` lists them, and each can be restored by its ID.
  - >-
    backup - VMs that the cluster has and the inventory doesn't are backed up by the default rules, and count among those without a backup. To leave
    one out, declare it with ``vm_backup: never``.
security_fixes:
  - manager - A tenant whose VM has the name of somebody else's removed VM can no longer restore that VM's backups.
bugfixes:
  - backup - A new VM no longer expires the backups of a removed VM with its name, nor shows them as its own.
  - backup - The backups of a renamed VM are listed, restored and expired under its new name.
  - vm - A renamed VM no longer repeats cloud-init's first boot when it comes back from a backup, from its disks or on the second cluster.
  - rbd_trash - Without an ID, the disk of an earlier VM is not restored for the VM that has its name now.
