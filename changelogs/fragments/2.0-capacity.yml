---
bugfixes:
  - manager - A VM that is removed just as the manager loses its connection to Ceph no longer keeps its definition and its backups in the console.
  - manager - The console's estimate of what the loss of a node would mean follows strict ``vm_apart`` and ``vm_together``.
