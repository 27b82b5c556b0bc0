---
breaking_changes:
  - The playbooks that concern VMs, such as ``migrate.yml`` and ``snapshot.yml``, are now in ``playbooks/vm/``. For AWX, run ``awx.yml`` again.
minor_changes:
  - >-
    ``playbooks/balance.yml`` proposes few live migrations that even out memory, vcpus, load and failure domains, and carries them out with
    ``-e apply=true``. The module ``balance_info`` returns the plan.
  - vm - A new VM starts on the node that keeps the cluster most even, also in measured load. ``placement`` says why, and ``site.yml`` shows it.
  - ha - With ``ha_balance``, the cluster balances itself by schedule.
  - >-
    ha - With ``ha_sleep``, nodes without OSDs are emptied and switched off while the others can do without them. ``playbooks/wake.yml`` and
    the module ``awake_node`` wake them early.
  - >-
    Servers of different processor generations: if the nodes differ, VMs start with the best CPU that all nodes of the same vendor have in
    common, and can move between them in both directions. Running VMs keep their CPU until their next start.
  - vm - ``closed_nodes`` returns the nodes to which a running VM can't move before its next start, and a warning lists these VMs.
  - preflight - A ``vm_cpu_model`` that a node lacks is refused, unless ``vm_nodes`` leaves that node out.
  - node_info - ``cpu_models`` returns the CPU models that guests can have.
  - >-
    ha, vm - The memory of QEMU itself counts, too, 96 MiB for each VM and 32 MiB for each disk, when VMs are placed and when ``site.yml``
    checks whether they could run without any one node. In a cluster that is almost full, ``site.yml`` may now refuse VMs that it used to
    accept. If so, lower ``libvirt_reserved_memory``, which no longer has to cover this memory.
  - >-
    ha - The largest message of Pacemaker and the time that a node may take to move its VMs away grow with the cluster, for up to 1,000 VMs
    on 16 nodes and more.
  - playbooks/vm/power.yml - Starts, stops, pauses and restarts VMs within seconds, with the new module vm_power, and changes nothing else.
  - The handbook has a page of all playbooks with their variables.
  - domain - Accepts everything that domain_info returns, and then changes nothing.
  - domain, vm - To change an existing disk or NIC, its name and the changed options are enough.
  - domain, vm - The option vnc also takes an IP address to listen on.
  - >-
    domain, vm - A new domain has a VNC display on its node's loopback address, unless ``vnc`` is ``false``. Existing domains stay as they
    are.
  - role vm - New VMs have a screen by default. ``vm_vnc`` no longer has a default value, so existing VMs keep what they have.
bugfixes:
  - >-
    A live migration could fail, and so restart its VM, if an outgoing connection had taken its port on the target. These ports are reserved
    now, and a migration that fails early is tried once more.
  - vm/migrate.yml - A VM that was still migrating when ``migrate_timeout`` ran out was stopped and started again.
  - >-
    Draining a node, or moving a VM, restarted a VM if the processor of the other node lacked features that the VM used. Such a node is now
    avoided, and ``drain.yml`` and ``migrate.yml`` refuse if there is no other.
  - A new VM could not start on Debian 12 if a node with Debian 13 had defined it, because its machine type was unknown there.
  - >-
    domain, vm - In a domain that another tool created, only the requested options change. Changing one option used to lose encryption,
    snapshots, monitors, tap names, boot order or memory settings from other parts of the XML.
  - domain, vm - Impossible changes are refused before the first domain of the task is changed, in check mode, too.
  - domain, vm - A disk that moves to an RBD image is raw, whatever it was before.
  - domain, vm - A domain with a macvtap interface no longer gets a second interface with the same MAC address.
  - vm - Without ``power``, a stopped VM stays stopped; it was started. A new one is only defined, as check mode said.
  - >-
    vm - ``memory`` and ``vcpus`` can be left out. The module failed with ``size: None is not a size``.
