---
minor_changes:
  - >-
    ``site.yml -e preflight_all_roles=true`` runs all roles, also those in which it would find no work. The console and AWX offer the same switch.
