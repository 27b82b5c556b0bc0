---
major_changes:
  - >-
    manager - What a prediction says is what happens. It names each VM that starts, stops or restarts, each disk that is reused or detached, the
    backups and snapshots that will expire, and the rules that open. If the plan at Apply would do more to a VM, nothing happens, and you see the
    new prediction. A push is predicted, too.
  - >-
    manager - A change touches only what it names. One of a network, a security group or a user starts and stops no VM, and doesn't fail because
    one is off. A restore runs beside it, unless it makes a new VM that needs rules of its own.
breaking_changes:
  - >-
    manager - A change that is cancelled or refused before its first step is withdrawn from the inventory by a commit of its own. Its state is
    ``withdrawn`` instead of ``failed``, and it needs no revert; ``cairn changes apply`` repeats it. Update ``cairn`` and the Python client with
    the manager, because older ones don't know this state. Changes that were cancelled before the upgrade stay; apply or revert them.
  - >-
    Restoring, cloning, importing or renaming a VM no longer changes or starts other VMs. Run ``site.yml`` to establish the whole inventory.
minor_changes:
  - >-
    ``site.yml --check`` names the VMs that would start, stop or restart, the disks that they would get from a pool or lose, and the backups and
    snapshots that would expire, and shows how firewall rules would change, also without ``--diff``.
  - manager - A change that has failed halfway is shown on its VM's page, and the prediction of another change says if it would finish it.
bugfixes:
  - manager - The same command finishes a change that was interrupted, such as a rename.
  - manager - A push is shown as applied once ``site.yml`` has run from a clone that has it.
  - manager - A task is no longer refused because the disk of another VM is being enlarged.
  - manager - A removal that has failed no longer counts as done after a run of ``site.yml``, which doesn't know the VM any more.
