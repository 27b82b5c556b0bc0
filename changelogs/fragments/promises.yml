---
minor_changes:
  - A cluster of 0.1 is asked before defaults change its fencing or Ceph, or start a manager or backups; see preflight_new_defaults.
  - Backups, snapshots, mirror records and the recovery file carry the version of their format. A newer one is refused.
  - The reference lists the modules and filters that are only steps of the playbooks apart. New ones of that kind promise nothing.
  - Old names of variables keep working, with no date of removal.
  - domain, vm - Warn when a new guest gets a default that 0.1 didn't have (vnc, power). Turn that off with warn_of_defaults.
  - preflight - Clocks that are 0.5 to 0.8 s apart get a warning instead of an error, unless preflight_max_clock_skew is set.
  - preflight - Paths and patterns in ceph_osd_wipe get a warning instead of an error where no disk needs erasing.
deprecated_features:
  - The 13 _info modules of 0.1, such as vm_info, work again, and have no date of removal. They return no secrets and no sha256.
  - The playbooks migrate.yml and ask.yml of 0.1 work again. Prefer vm/migrate.yml and steps/ask.yml.
bugfixes:
  - preflight - The module sets the fact cairn_plan again, as in 0.1.
  - preflight - A network_groups of your own is no longer read as network_security_groups.
  - preflight - An existing disk may keep a dot in its name. vm_rename refuses such a VM instead of leaving the disk behind.
