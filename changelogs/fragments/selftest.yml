---
major_changes:
  - selftest.yml - A cluster proves itself with tiny guests of its own. It checks BMCs, packets, networks, migration, snapshots, backups
    and alerts, names the cause of each failure, and ends with a table and a page to keep. With cut_power, it also measures a failover.
    Ports that could not be checked are a failure, with the reason.
