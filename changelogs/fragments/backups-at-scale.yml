---
minor_changes:
  - backup - A night asks the OSDs only about what has changed, loads restic's index once for each VM instead of twice,
    and lists and expires the backups of all VMs together.
  - backup - A full read no longer stores all folders of a VM again, and on Debian 13 neither does a backup by another node.
  - backup - Each node keeps 256 MiB for restic for each whole TiB of disks, or backup_memory. You are told if restic takes more.
  - backup - backup_cache moves restic's cache. A node without room for it works without one, and says so.
    The check needs no second cache.
  - backup - backup_check_days sets in how many nights the check reads all data. backup_rate limits the check and the prune, too.
  - backup - A restore fetches up to 32 pieces at once, and reads ahead.
  - monitoring - The alert RepositoryFails only means damage. A check that is late or can't run is the warning RepositoryUnchecked.
bugfixes:
  - backup - A restore or a long backup no longer makes a healthy repository count as damaged. The check runs beside restores
    and after the window, and the removal of old backups is postponed.
  - backup - Hourly and requested backups no longer fail during the check, and wait for a prune however long it takes.
  - backup - A restore or a failed backup no longer leaves a lock that keeps old backups from being removed for 30 minutes.
  - backup - A backup has the VM's ansible_user, so that a restored copy gets the same user.
