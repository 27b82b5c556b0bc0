---
minor_changes:
  - >-
    manager - A change of VMs reads only the nodes and the VMs that it concerns, and proposals share what they don't change. Before, each
    proposal read the whole inventory, and kept a copy of it.
bugfixes:
  - manager - After a start, the time of the front page grew with the number of nodes times the number of VMs.
