---
minor_changes:
  - "``empty_trash.yml``, ``cairn trash empty`` and the page Storage empty the trash: by VM, by age, or as a whole. With ``libvirt_trash_days``, the nodes do that by themselves."
