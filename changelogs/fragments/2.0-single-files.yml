---
minor_changes:
  - >-
    manager - The console and ``cairn backup`` browse a backup, also with LVM inside, and download a file or folder. They list and delete the
    backups of removed VMs, and the files of an export can be downloaded.
  - base - With ``backup_repository``, the nodes get libguestfs, which reads the guests' file systems in a VM of its own.
