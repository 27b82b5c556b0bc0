---
minor_changes:
  - backup - ``cairn-backup forget`` lists and removes the backups of VMs that are no longer backed up.
  - backup - ``cairn-backup damaged`` lists the backups that lack data, and ``cairn-backup restic`` runs restic with the node's credentials.
  - backup - Each nightly check reads all of a repository of up to about 4 GiB.
  - backup - The nodes have the man page cairn-backup(8).
  - vm_backup - Says if a new backup may be unreadable because the repository has failed its check.
bugfixes:
  - backup - No backup expires until the repository has passed its check. Good backups were removed, and damaged ones kept.
  - backup - A backup made by hand is kept for at least 14 days, instead of being replaced by that night's backup.
  - backup - A VM that is backed up hourly keeps 24 hourly backups, unless ``vm_backup_keep.hourly`` is set.
  - backup - The handbook's repair takes damaged packs out of the repository, and the journal has all that the check has found.
  - backup - Wrong credentials, a bad certificate and a server that is down are no longer reported as a missing or locked repository.
  - backup - The snapshot for the next backup is removed from VMs that are no longer backed up, and from disks that go to the trash,
    where it made ``rbd trash rm`` and ``rbd trash purge`` fail.
