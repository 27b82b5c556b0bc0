---
minor_changes:
  - manager - The button Shell on a node's page, ``cairn node shell`` and the API open a root shell on the node, for users with the role
    ``change``. The history records who had one. ``manager_shell=false`` switches that off.
