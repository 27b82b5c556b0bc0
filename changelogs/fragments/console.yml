---
minor_changes:
  - manager - an imported or restored VM has a page, and one click adds it to the inventory.
  - manager - the form for a new VM has fields for CDs and for Windows, and no longer offers an ISO as a disk image.
  - manager - a VM whose address has changed is shown as waiting for a restart.
  - site.yml - doesn't wait for a login to a VM that ran all along, or that has neither ``vm_image`` nor ``ansible_host``.
bugfixes:
  - manager - "Add a disk" adds one to a VM that only has the disk of its image, and that disk can be enlarged.
  - manager - "Empty disk" gives an empty disk, also if a group sets ``vm_image``.
  - manager - an emptied list, and a default that a group or ``vm_os`` overrides, are written for the VM.
  - manager - a new VM keeps the further disks and interfaces of its group, and their options.
  - manager - removing a VM keeps its disks if you choose that, also if a group sets ``vm_delete_disks``.
  - manager - detaching a disk or an interface no longer renames the ones after it.
  - manager - a form no longer changes a size in bytes, a key with a comma, or a setting without a default by itself.
  - manager - ``ansible_host`` follows a changed address.
  - manager - opening the serial console no longer types the terminal's answers to old output into the guest.
  - site.yml - check mode predicts the removal of a running VM with its disks, instead of refusing it.
  - site.yml - refuses a VM with the address of a manager outside the cluster.
