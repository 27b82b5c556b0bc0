---
major_changes:
  - >-
    ha - Pacemaker has one resource for each node, ``vms-NODE``, instead of one for each VM. The store says which node has each VM, and ``cairn-migrate``
    on that node runs it. So Pacemaker's work no longer grows with the VMs, and adding, starting or migrating one changes nothing in the CIB.
breaking_changes:
  - >-
    ha - Run ``site.yml`` on all nodes of a started cluster, without ``--limit`` and outside of maintenance mode, before any other playbook that changes a
    VM. It takes the VMs from Pacemaker without a restart. If it is interrupted, run it again at once. There is no way back to 1.x.
  - >-
    ha - ``crm_mon`` shows no VMs; use ``cairn vm list`` on any node. ``crm_resource`` no longer knows ``vm-NAME``. For ``--restart``, use
    ``cairn vm restart NAME``; for ``--move``, ``cairn vm migrate NAME --to NODE``; for ``--cleanup``, ``cairn vm start NAME``; and for ``--ban``, the
    variable ``vm_nodes``. ``--clear`` is needless, because a migration leaves no constraint. ``crm_standby``, maintenance mode and ``stonith_admin`` stay.
  - >-
    ha - ``site.yml`` refuses to run while a constraint, tag or group of your own refers to ``vm-NAME``, also one that ``crm_resource --move`` or ``--ban``
    has left. It names each. Delete them, and use ``vm_nodes`` or ``vm_prefer`` for a location, ``vm_apart`` or ``vm_together`` for a colocation, and
    ``vm_start_after`` for an order.
  - >-
    ha - After ``crm_standby`` and during a shutdown, ``vms-NODE`` is ``FAILED (blocked)`` until the VMs have left. If monitoring of your own reads
    ``crm_mon``, let it ignore that, and read the VMs from ``cairn vm list --json``.
  - ha - The nodes wake each other's ``cairn-migrate`` on UDP 5414. Open that port in firewalls of your own, or else starts take up to a second longer.
  - >-
    ha_info - ``ha`` no longer has ``held`` and ``notes``, because no VM is held or banned. ``off`` says why a VM doesn't run. ``resources`` still lists
    each VM as ``vm-NAME``, unless ``vms_known`` is false.
  - The column ``PACEMAKER`` of ``status.yml`` is now ``CLUSTER``. Change scripts that look for it.
minor_changes:
  - ha - A growing cluster needs no rolling reboot for the size of Pacemaker's messages, and one run can add or remove any number of VMs.
  - The archive of ``support.yml`` has the table that says which node has each VM.
bugfixes:
  - ha - A node that paused during a failover shut down the VMs that it had just started.
  - ha - A failed start kept a VM that ran again from failing over to that node for ten minutes.
  - ha - A migration failed with "no quorum" while Pacemaker elected its DC, which the end of a drain could cause.
  - preflight - The plan called a highly available VM that is off "new", and "absent" if the run would remove it.
