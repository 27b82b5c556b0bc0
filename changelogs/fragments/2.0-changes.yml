---
major_changes:
  - >-
    manager - What a prediction says is what happens. It names each VM that starts, stops or restarts, each disk that is reused or detached, the
    backups and snapshots that will expire, and the rules that open. If the plan at Apply would do more to a VM, nothing happens, and you see the
    new prediction. A push is predicted, too.
  - >-
    manager - A change touches only what it names. One of a network, a security group or a user starts and stops no VM, and doesn't fail because
    one is off. A restore doesn't wait for it.
breaking_changes:
  - >-
    manager - A change that is cancelled or refused before its first step is withdrawn from the inventory by a commit of its own. Its state is
    ``withdrawn`` instead of ``failed``, and it needs no revert; ``cairn changes apply`` repeats it. Update ``cairn`` and the Python client with
    the manager, because older ones don't know this state. Changes that were cancelled before the upgrade stay; apply or revert them.
  - >-
    Restoring, cloning, importing, renaming or promoting a VM, or moving it to another cluster, no longer changes or starts other VMs.
    Run ``site.yml`` to establish the whole inventory.
  - >-
    manager - A change that a program applies while it is still ``checking`` is refused if it would restart a VM, start or stop one without setting
    ``vm_power``, or do anything else that its edits don't say. Wait until it is ``ready``, or apply it again.
  - >-
    manager - A tenant may set ``link`` in the ``vm_nics`` of their own VM, and so plug in the cable of a copy without cloud-init. To keep a
    tenant's VM off a network, detach the card or give it a security group.
minor_changes:
  - manager - The page Backups can turn backups off.
  - manager - The forms for users, passwords and moves keep what you typed if their request fails.
  - A refusal for lack of room names ``libvirt_memory_overcommit`` or ``libvirt_cpu_overcommit``.
  - >-
    ``site.yml --check`` names the VMs that would start, stop or restart, the disks that they would get from a pool or lose, and the backups and
    snapshots that would expire, and shows how firewall rules would change, also without ``--diff``.
  - manager - A change that has failed halfway is shown on its VM's page, and the prediction of another change says if it would finish it.
bugfixes:
  - manager - If a removal can't be undone because of a quota, or because the name is in use again, the console says just that.
  - manager - The front page no longer says that everything runs while VMs are off.
  - manager - The same command finishes a change that was interrupted, such as a rename.
  - manager - A push is shown as applied once ``site.yml`` has run from a clone that has it.
  - manager - A task is no longer refused because the disk of another VM is being enlarged.
  - manager - A removal that has failed no longer counts as done after a run of ``site.yml``, which doesn't know the VM any more.
