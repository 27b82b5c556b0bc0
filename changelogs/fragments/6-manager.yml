---
minor_changes:
  - manager - An imported or restored VM has a page. One click, or ``cairn vm declare``, adds it to the inventory.
    ``cairn vm stop`` and ``cairn vm remove`` work before that, too.
  - manager - The form for a new VM has fields for CDs and for Windows, and no longer offers an ISO as a disk image.
  - manager - A VM whose address has changed is shown as waiting for a restart.
  - manager - Adds and removes VMs in an INI inventory, and keeps a JSON inventory JSON.
  - manager - A change warns if it replaces a template or an encrypted value. Changes with many edits are quicker.
  - manager - ``cairn`` has ``--version``, ``vm remove --delete-disks``, and the man page cairn(1).
  - manager - ``cairn-manager`` has ``--version``, and says what to install if the server's packages are missing.
bugfixes:
  - manager - Removing a VM keeps its disks if you choose that, also if a group sets ``vm_delete_disks``.
  - manager - Detaching a disk or an interface no longer renames the ones after it.
  - manager - Refuses a push, an edit or a run if Ansible can read only a part of the inventory, with file and line.
  - manager - "Add a disk" adds one to a VM that only has the disk of its image, and that disk can be enlarged.
  - manager - "Empty disk" gives an empty disk, also if a group sets ``vm_image``.
  - manager - A new VM keeps the further disks and interfaces of its group. An emptied list, and a default that a group or ``vm_os``
    overrides, are written for the VM.
  - manager - A form no longer changes a size in bytes, a key with a comma, or a setting without a default by itself.
  - manager - ``ansible_host`` follows a changed address.
  - manager - Opening the serial console no longer types the terminal's answers to old output into the guest.
  - manager - Reads inventories with dates, binary data or NaN, and edits files that begin with a byte order mark.
  - manager - ``cairn vm add`` and ``cairn vm edit`` pass on ``0100``, MAC addresses of digits and dates as typed.
