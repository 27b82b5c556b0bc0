---
minor_changes:
  - >-
    ``empty_trash.yml``, ``cairn trash empty`` and the page Storage empty the trash: by VM, by age, or as a whole. With ``libvirt_trash_days``, the
    nodes do that by themselves.
  - "``vm/make_image.yml`` makes an image of a VM or of its snapshot, which ``vm_image`` can name at once."
  - "``vm/flatten.yml`` makes clones independent. Removing a VM with its disks does that for its clones, and is no longer refused."
  - >-
    vm_snapshot - With ``memory``, or ``with_memory`` in ``vm/snapshot.yml``, a snapshot has the guest's memory, and the guest goes on from there
    after a rollback.
