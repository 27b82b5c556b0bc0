---
minor_changes:
  - >-
    ``vm/move_to_cluster.yml`` moves a running VM with its disks to another cluster, from any kind of pool to any other. Its two halves, ``vm/send.yml``
    and ``vm/receive.yml``, are tasks of the console, too. The clusters need no logins at each other. A manager that shows both clusters
    does all of it, from the VM's page, ``cairn cluster move`` or ``/api/v1/moves``.
  - node_info - ``vm_relocations`` has the VMs that are moving from or to another cluster.
