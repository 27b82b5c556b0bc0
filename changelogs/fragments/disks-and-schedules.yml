---
minor_changes:
  - monitoring - The alert ``DiskSilent`` names a disk that hangs, is offline, or fails the commands of ``smartctl``. The other disks are still checked.
bugfixes:
  - >-
    monitoring - The alerts and a node's page read a disk in the same way, by the names that ``smartctl`` gives its attributes. ``DiskWornOut`` also
    fires for SATA SSDs whose standard indicator is missing or stands still, and no longer for those whose indicator is always 255.
  - >-
    monitoring - Errors that a SATA or SAS disk could not correct are counted. After the upgrade, ``DiskErrors`` fires for a day for each disk that
    already has some.
  - monitoring - A disk counts as failing if ``smartctl`` marks an attribute other than a temperature as ``FAILING_NOW``.
  - monitoring - The label ``device`` names the member of a RAID controller, such as ``bus/0 megaraid,4``, instead of ``0``.
  - monitoring - An unreadable certificate or an odd character in a disk's model no longer ends a node's other metrics.
  - >-
    vm_snapshot, backup - A VM with several disks is paused if its guest agent hangs. If a freeze ends too early, the snapshot is taken again with the
    VM paused.
  - backup - The failure of one VM no longer ends the scheduled snapshots, or the tests of backups, of the others.
  - backup, ha - A change of summer time no longer doubles or skips a backup, a scheduled snapshot, or the hours of ``ha_sleep`` and ``ha_balance``.
