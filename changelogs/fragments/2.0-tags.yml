---
minor_changes:
  - vm - ``vm_tags`` and ``vm_notes`` describe a VM. ``vm_protected`` refuses its removal, a rollback, and a restore over it.
  - >-
    manager - Groups of VMs are created, joined, left and removed in the console, the API and ``cairn group``. Lists, search and bulk actions go by
    tags and groups.
  - >-
    The commands of ``cairn`` that take VMs also take ``--tag`` and ``--group``, in the manager and on the nodes. ``cairn vm edit`` and ``remove``
    take several VMs.
  - cluster inventory - Each tag is a group, such as ``tag_prod``.
  - Imports carry the tags and notes of the old machine over.
