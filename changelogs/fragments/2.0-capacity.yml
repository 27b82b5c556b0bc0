---
bugfixes:
  - manager - A VM that is removed just as the manager loses its connection to Ceph no longer keeps its definition and its backups in the console.
  - manager - Until Pacemaker has said what the loss of a node would mean, the console's estimate follows strict ``vm_apart`` and ``vm_together``.
