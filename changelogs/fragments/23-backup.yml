---
major_changes:
  - backup - New role. With ``backup_repository``, every VM and the cluster's configuration are backed up each night with restic, encrypted, and only
    what has changed. The playbook ``backup.yml`` does it at once.
minor_changes:
  - backup - A cluster adds nothing to the backups of another one, unless ``backup_replaces`` names it. So a drill can't push out real backups.
bugfixes:
  - backup - The lines in ``RESTORE.txt`` restore their own backup instead of the latest one, and also a disk that was never written.
  - preflight - Removing a VM that has clones is refused before Pacemaker and the backups are configured without it.
