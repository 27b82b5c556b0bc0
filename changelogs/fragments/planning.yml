---
minor_changes:
  - preflight - Checking and planning is several times quicker, and its time grows with nodes plus VMs instead of their product.
  - The lookup ``cairn.hci.node_option`` derives the options of ``cairn.hci.node_info`` from the inventory.
  - config_file - With the new option ``base64``, a secret file may hold any bytes. The lookup ``cairn.hci.archive`` returns ``base64`` with ``for_git``.
bugfixes:
  - backup - A change of a VM no longer restarts the timers, nor the service from which disks that are being restored read.
  - isolated_vms - The vars plugin read the variables of all nodes again for each host, which delayed every run in a large cluster.
  - vm - When many VMs are added to many slow nodes, the run no longer ends with "no node can take it" while Pacemaker is still probing them.
