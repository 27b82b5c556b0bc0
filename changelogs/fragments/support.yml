---
minor_changes:
  - support.yml - Writes one archive for a bug report, with versions, status, journals and configuration, and without secrets.
    It also works on a broken cluster, and names what it could not collect.
