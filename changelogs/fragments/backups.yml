---
minor_changes:
  - backup - `cairn-backup forget` lists and removes the backups of VMs that are no longer backed up.
  - backup - `cairn-backup restic` runs restic with the node's credentials, and `cairn-backup damaged` lists the backups that lack data.
  - backup - A repository of up to about 4 GiB is read as a whole by each nightly check.
  - vm_backup - Says if a new backup may be unreadable, because the repository has failed its check.
bugfixes:
  - backup - No backup expires until the repository has passed its check. Good backups were removed, and damaged ones kept.
  - backup - The handbook's repair takes damaged packs out of the repository, and the journal has all that the check has found.
  - backup - A requested backup is kept for at least 14 days, instead of being replaced by that night's backup.
  - backup - A VM that is backed up hourly keeps 24 hourly backups, unless `vm_backup_keep.hourly` is set.
  - backup - Wrong credentials, a bad certificate and a server that is down are no longer reported as a missing or locked repository.
  - backup - The snapshot for the next backup is removed from VMs that are no longer backed up.
  - backup - Disks go to the trash without the snapshot for the next backup, which kept `rbd trash rm` and `rbd trash purge` from deleting them.
