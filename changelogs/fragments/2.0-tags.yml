---
minor_changes:
  - vm - ``vm_tags`` and ``vm_notes`` describe a VM. ``vm_protected`` refuses its removal, a rollback, and a restore over it.
