---
bugfixes:
  - libvirt - The first run failed if the daemon happened to start between its configuration and its certificates.
  - cluster_stop.yml, destroy.yml, rolling_reboot.yml, rolling_update.yml - Refuse ``node``, ``vm`` and ``vms``, which they used to ignore.
  - ha - With about 200 VMs, no node could take over from Pacemaker's coordinator, and no VM was started any more. Run ``site.yml``.
  - ha - A dead BMC no longer keeps Pacemaker busy with restarts of its fence device, for which failovers and playbooks had to wait.
  - ha_info - wait until Pacemaker is idle, not only until a pause in its work; ``site.yml`` could report new remote nodes as lost.
  - >-
    preflight - A node keeps its storage address, its number and its monitor, whatever the order of hosts in the inventory. The address used
    to be the place in the list, so sorting the hosts swapped the addresses of running nodes.
  - ha - A node that loses only its storage network is fenced after 15 seconds, and its VMs start elsewhere. They used to hang forever.
  - >-
    network - On a running cluster, the nodes change their bridges, bonds and MTU one at a time. Each is drained and taken out of the
    cluster meanwhile. All nodes but the first used to change at once, which could cost the quorum.
  - ceph_flag - Does nothing for a node without OSDs. It used to fail, and the rolling playbooks with it.
  - domain, vm - Added vCPUs are switched on through the guest agent, and a warning names VMs whose system does not use them.
  - Ansible no longer prints cryptography's warning about DSA with each command. ``requirements.txt`` keeps cryptography below version 51.
  - ansible-core 2.22 no longer warns of each fact that a playbook reads as a variable. ``ansible.cfg`` now allows it.
  - ha - The connections to remote nodes are spread over the members. ``ha_remote_timeout`` sets how long a remote node may be silent.
  - Ceph's monitors elected for ever if their disks or processors were slow. They get longer timeouts for a while now.
  - systemd cut the shutdown of a node short after 30 minutes, even if VMs were still migrating.
  - A node stayed off if its BMC powered it off but answered too late. It is powered on again.
  - Ceph's monitors held elections when a disk took 2 s to write. Their leases now also tolerate clocks that are 0.8 s apart instead of 0.4 s.
  - Pacemaker rejected messages above 128 KiB, a size that the configuration of some 1,000 VMs can reach.
  - >-
    ``site.yml`` no longer waits and fails because of an outage that is over. A failure counts only while the resource doesn't work. What
    only Ceph remembers (``RECENT_CRASH``, slow heartbeats) is shown as a warning.
  - >-
    ``playbooks/status.yml`` fails if no node answers.
  - >-
    Two nodes with swapped ``ansible_host``, and a node of the cluster under another name, are refused. They used to get each other's
    hostname and storage address.
  - The addresses of a node in corosync.conf no longer follow ``ansible_host``, which may be in another network or behind NAT.
  - Without high availability, a new node could get the storage address of a running one that was missing from the inventory.
  - >-
    An unanswered question of an AWX survey counts as not set. With an empty ``rolling_timeout``, or one such as ``1h``, nodes were rebooted
    without waiting for their VMs to leave.
  - Rolling playbooks say after 30 seconds which of Ceph's warnings they wait for. They used to wait for an hour in silence.
  - >-
    If all monitors were lost and ``ceph_osd_wipe`` still had an old pattern, ``site.yml`` created a new cluster and erased every OSD. It
    now stops, also if the disks belong to storage VMs.
  - A playbook with a ``--limit`` that leaves out all nodes fails. It used to do nothing and report success.
  - >-
    A job that AWX has sliced is refused, because each slice has only some of the nodes. Two of them could have changed the cluster at once,
    or created two clusters.
  - >-
    bridge - ``type: interface`` for one of our bonds or bridges, for example after it was removed from ``network_bonds``, deleted the file
    that creates it, so it was missing after the next boot. This is refused now.
  - ceph_pool - Changing only ``size`` no longer changes ``min_size``, which could block all writes until the data had been copied.
  - destroy.yml - The other nodes are removed from ``/etc/hosts``, too.
  - preflight - A node with a full file system is no longer reported as having no Python, or as not answering.
  - verify - Fails while Pacemaker or a node is in maintenance mode, in which no VM is restarted.
  - vm, vm_power - Wait as long as Pacemaker makes progress with starting or stopping many VMs.
  - >-
    ``site.yml`` reports a libvirtd that hangs before the first change. ``drain.yml`` and ``status.yml`` no longer hang with it.
  - >-
    Restarting libvirtd no longer starts VMs that were shut down, and a VM with ``vm_power: stopped`` doesn't start with its node.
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
  - >-
    vm - ``memory`` and ``vcpus`` can be left out. The module failed with ``size: None is not a size``.
  - vm - A VM counts as stopped only when libvirt agrees. While Pacemaker had yet to probe a VM, its removal left it running.
  - ha - Nodes that are fenced at the same time are powered on again. Each was asked to do that for the other, so both stayed off.
  - ha - A running VM whose resource is deleted by hand is stopped. Its node could be fenced instead, with all its VMs.
  - bridge - If the rollback timer expires while a change is checked, the error says so. It listed the restored links as the reason.
