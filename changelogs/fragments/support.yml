---
minor_changes:
  - support.yml - Writes one archive for a bug report, with versions, status, journals and configuration, and without secrets.
    It also works on a broken cluster, and names what it could not collect.
bugfixes:
  - playbooks - Variables of the group ``all`` may refer to ``inventory_dir``, as the path of an SSH key often does. Plays on localhost,
    such as that of ``awx.yml``, failed then, and ``vm/import.yml`` looked for such files in the wrong place.
