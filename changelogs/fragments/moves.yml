---
major_changes:
  - >-
    Every node has the command ``cairn``, which works without the manager: status, lists, the serial console, power, migrations, snapshots and drains.
minor_changes:
  - >-
    playbooks/vm/migrate.yml - It no longer takes the cluster's lock, so ``cluster_lock`` makes no difference. It only waits for, reports and cancels
    its own VMs. Ctrl-C cancels migrations once ``site.yml`` has brought this release to the nodes.
  - migration - ``cancel_on_exit`` needs no lock. With it, the module waits for a VM that is on its way to another node.
  - settle - The options ``vms`` and ``nodes`` limit what it waits for and reports. It shows what a migration waits for.
  - Drains, rolling reboots and rolling updates go on while others start, stop, create, remove, rename or migrate VMs.
bugfixes:
  - A failed or interrupted migration no longer cancels the migrations or the drain of somebody else.
  - vm - A VM can be removed while it migrates, or while the node that it came from is drained.
  - migration - Another target for a VM that is being copied no longer cancels both migrations.
  - A node is not rebooted if a VM was started there after its drain, and a drain no longer shuts down a new VM that can't leave.
