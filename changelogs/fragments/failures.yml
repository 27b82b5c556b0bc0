---
major_changes:
  - >-
    ha - VMs survive an outage of the whole network, such as a switch restart. Every VM used to be killed after 4 seconds. A new service on
    the nodes, ``cairn-guard``, takes care of this.
  - ha - A node that loses only its storage network is fenced after 15 seconds, and its VMs start elsewhere. They used to hang forever.
  - >-
    ha - ``ha_storage_fencing`` is ``alone`` by default, and ``ha_watchdog: auto`` uses a watchdog only with ``ha_storage_fencing: with``. A
    watchdog resets all nodes if the whole network is down for longer than its timeout. Existing nodes lose their watchdog with the next
    ``rolling_reboot.yml``.
  - >-
    ceph - When a node stays lost, Ceph copies its data to the others after ten minutes, in clusters with more nodes than copies, and as far
    as there is room. It used to wait for the node forever. ``ceph_out_after`` sets the time.
  - >-
    ha - With ``ha_ups``, the nodes watch their UPSs. Before these are empty, VMs shut down by priority, then the cluster and the nodes. If
    only one node loses its power, the others take over its VMs.
minor_changes:
  - >-
    ceph - Clusters of five or more nodes run five monitors, so that the larger part of a split network keeps their majority. ``site.yml``
    adds the missing ones.
  - >-
    When a node is lost, Ceph's monitors elect a new leader while Pacemaker prepares the fencing, not afterwards. VMs start elsewhere up to
    a second earlier.
  - Corosync's token grows by 200 ms with each full member beyond the third; ``ha_token_ms`` is its time for up to three.
  - ha - ``ha_storage_timeout`` gives very slow nodes more than a second to reach Ceph's monitors. Without that, they never got a quorum.
  - BMCs have 20 s to power their node off. If a watchdog or the storage can fence the node as well, VMs wait no longer than before.
  - preflight - Clocks may be up to 0.5 s apart instead of 1 s (``preflight_max_clock_skew``).
  - A node that shuts down has an hour instead of 20 minutes to migrate its VMs.
  - drain.yml - Sets ``noout`` for the node, and ``undrain.yml`` clears it, so that the node can be off for as long as the work takes.
  - >-
    ceph_info - Returns ``notes``, which say whether data is being copied and whether that of a lost node would fit on the others.
    ``status.yml`` and ``verify`` show them.
  - ceph_flag - Does nothing for a node without OSDs. It used to fail, and the rolling playbooks with it.
  - >-
    cluster_stop.yml - ``-e emergency=true`` stops everything within five minutes, and the cluster starts by itself when the power is on
    again.
breaking_changes:
  - >-
    ha - A node beyond ``ha_members_max`` without a BMC must name its watchdog, such as ``ha_watchdog: /dev/watchdog0``. With the new
    default ``ha_storage_fencing: alone``, ``auto`` uses none, and fencing at the storage alone isn't enough for such a node.
security_fixes:
  - >-
    The password of a BMC was on the command line of ``ipmitool`` once a minute, where every user of a node could read it. Change the
    passwords of your BMCs.
bugfixes:
  - ha - The connections to remote nodes are spread over the members. ``ha_remote_timeout`` sets how long a remote node may be silent.
  - replace_node.yml - A remote node is drained before its address changes.
  - Ceph's monitors elected for ever if their disks or processors were slow. They get longer timeouts for a while now.
  - systemd cut the shutdown of a node short after 30 minutes, even if VMs were still migrating.
  - Drains and migrations check the CPU of each running VM. One that had started since the last ``site.yml`` could be restarted by them.
  - A node stayed off if its BMC powered it off but answered too late. It is powered on again.
  - >-
    Ceph's monitors held elections when a disk took 2 s to write. Their leases now also tolerate clocks that are 0.8 s apart instead of 0.4
    s.
  - Pacemaker rejected messages above 128 KiB, a size that the configuration of some 1,000 VMs can reach.
  - >-
    ``site.yml`` no longer waits and fails because of an outage that is over. A failure counts only while the resource doesn't work. What
    only Ceph remembers (``RECENT_CRASH``, slow heartbeats) is shown as a warning.
  - >-
    ``playbooks/status.yml`` fails if no node answers.
