---
minor_changes:
  - rbd_trash, rbd_trash_info - New modules list the trash and detached disks, move an unused image to the trash, restore one, or delete it by its ID.
    The playbooks ``trash``, ``move_to_trash``, ``restore_from_trash`` and ``delete_from_trash`` use them.
  - manager - The page Storage and ``cairn trash`` show the trash, detached disks and unused images, with Restore and Delete. A detached disk no longer
    counts under its VM.
  - manager - An image or CD that you remove goes to the trash, unless clones or drives need it.
  - network - ``network_absent`` removes bridges, bonds, VLANs and overlays from the nodes, unless they are in use or were taken over. The manager sets it
    when you remove one. Links that are only left out of the inventory stay, as before.
  - bridge - With ``only_unused``, ``state=absent`` refuses a link with addresses or routes, and keeps one that the module did not create.
bugfixes:
  - monitoring - A bridge without ports no longer raises ``LinkDown``. A cable that is pulled raises it for the card, and not again for its bridge and VLANs.
