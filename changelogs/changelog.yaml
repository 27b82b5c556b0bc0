ancestor: null
releases:
  0.1.0:
    changes:
      release_summary: 'From three bare Debian servers to virtual machines that survive
        the loss of any of them: an inventory describes nodes and VMs, ``site.yml``
        makes the Ceph, libvirt and Pacemaker cluster and keeps the VMs running on
        it.'
    fragments:
    - 0.1.0.yml
    modules:
    - description: Linux bridges, their addresses and overlays, without locking yourself
        out
      name: bridge
      namespace: ''
    - description: Bridges of a node and what is attached to them
      name: bridge_info
      namespace: ''
    - description: Options in a Ceph cluster's configuration database
      name: ceph_config
      namespace: ''
    - description: Tell the options in a Ceph cluster's configuration database
      name: ceph_config_info
      namespace: ''
    - description: What a Ceph cluster shall leave alone for a while
      name: ceph_flag
      namespace: ''
    - description: Tell what a Ceph cluster leaves alone
      name: ceph_flag_info
      namespace: ''
    - description: Tell the state of the Ceph cluster
      name: ceph_info
      namespace: ''
    - description: Clients of a Ceph cluster and what they may do
      name: ceph_key
      namespace: ''
    - description: Tell the clients of a Ceph cluster and what they may do
      name: ceph_key_info
      namespace: ''
    - description: The Ceph manager of a node
      name: ceph_mgr
      namespace: ''
    - description: Tell the Ceph manager of a node
      name: ceph_mgr_info
      namespace: ''
    - description: The Ceph monitor of a node
      name: ceph_mon
      namespace: ''
    - description: Tell the Ceph monitor of a node
      name: ceph_mon_info
      namespace: ''
    - description: The Ceph OSDs of a node
      name: ceph_osd
      namespace: ''
    - description: The daemon of a Ceph OSD on its node, and its volumes
      name: ceph_osd_daemon
      namespace: ''
    - description: Tell what a node has of Ceph OSDs
      name: ceph_osd_daemon_info
      namespace: ''
    - description: Tell the Ceph OSDs of a node
      name: ceph_osd_info
      namespace: ''
    - description: OSDs in the map of a Ceph cluster
      name: ceph_osd_map
      namespace: ''
    - description: Tell the OSDs in the map of a Ceph cluster
      name: ceph_osd_map_info
      namespace: ''
    - description: Replicated pools of a Ceph cluster
      name: ceph_pool
      namespace: ''
    - description: Tell the pools of a Ceph cluster
      name: ceph_pool_info
      namespace: ''
    - description: Remove a Ceph cluster from a node, with all its data
      name: ceph_purge
      namespace: ''
    - description: Wait until Ceph has moved the data
      name: ceph_settle
      namespace: ''
    - description: Elements of Pacemaker's configuration
      name: cib
      namespace: ''
    - description: Read elements of Pacemaker's configuration
      name: cib_info
      namespace: ''
    - description: Write cloud\-init seeds for virtual machines
      name: cloud_init_seed
      namespace: ''
    - description: Read which cloud\-init seeds there are
      name: cloud_init_seed_info
      namespace: ''
    - description: What a node of the cluster is there for
      name: cluster_node
      namespace: ''
    - description: Tell what the nodes of the cluster are there for
      name: cluster_node_info
      namespace: ''
    - description: Write a set of small text files in one call
      name: config_file
      namespace: ''
    - description: Tell mode, owner and digest of text files
      name: config_file_info
      namespace: ''
    - description: Define libvirt domains, change them live, start and stop them
      name: domain
      namespace: ''
    - description: Read libvirt domains
      name: domain_info
      namespace: ''
    - description: How the cluster that keeps VMs running is
      name: ha_info
      namespace: ''
    - description: Make, grow and remove disk images in files of a node
      name: image_file
      namespace: ''
    - description: Tell what disk images in files of a node are
      name: image_file_info
      namespace: ''
    - description: Give libvirt the key of a Ceph client
      name: libvirt_secret
      namespace: ''
    - description: Tell libvirt's secrets of Ceph clients
      name: libvirt_secret_info
      namespace: ''
    - description: Live migrations of virtual machines
      name: migration
      namespace: ''
    - description: Tell which virtual machines are drawn to a node
      name: migration_info
      namespace: ''
    - description: What a server is and has
      name: node_info
      namespace: ''
    - description: Tell what of a server runs on files that an update has replaced
      name: outdated_info
      namespace: ''
    - description: Keep PCI devices for guests
      name: pci_device
      namespace: ''
    - description: Tell the PCI devices of a node, their IOMMU groups and what they
        are used for
      name: pci_device_info
      namespace: ''
    - description: Validate the whole inventory and make the plan
      name: preflight
      namespace: ''
    - description: Make, clone, import, grow and remove RBD images
      name: rbd_image
      namespace: ''
    - description: Read RBD images
      name: rbd_image_info
      namespace: ''
    - description: Wait until Pacemaker has done what it has to do
      name: settle
      namespace: ''
    - description: Issue certificates for the nodes from the cluster's own authority
      name: tls_certificate
      namespace: ''
    - description: Tell the certificates that the cluster's authority has issued
      name: tls_certificate_info
      namespace: ''
    - description: Virtual machines that the cluster keeps running
      name: vm
      namespace: ''
    - description: Read the virtual machines that the cluster keeps running
      name: vm_info
      namespace: ''
    plugins:
      filter:
      - description: The cluster's elements of Pacemaker's CIB
        name: cib_elements
        namespace: null
      - description: Tell what is not as the plan says
        name: cluster_problems
        namespace: null
      - description: Turn objects by name into the list form of a module
        name: named
        namespace: null
      - description: Programs that print the passwords of BMCs
        name: password_files
        namespace: null
      - description: Show the cluster as tables of text
        name: status_table
        namespace: null
    release_date: '2026-11-26'
  1.0.0:
    changes:
      breaking_changes:
      - 'New variables begin with ``backup_``, ``installer_``, ``manager_``, ``mirror_``,
        ``monitoring_`` and ``services_``. Rename those of your own that ``docs/variables.md``
        lists, too: ``backup_repository`` and ``backup_password``, for example, now
        turn on backups of all VMs. Also rename a ``network_groups`` of your own,
        because it is read as ``network_security_groups``.'
      - Only one run at a time changes the cluster; a second one fails and says who
        is at work. Schedule your jobs one after the other, and don't slice them in
        AWX.
      - The execution environment is based on Debian 13 instead of Fedora 42. Rebuild
        it, and install packages of your own with apt.
      - The modules ``ceph_config_info``, ``ceph_flag_info``, ``ceph_mgr_info``, ``ceph_mon_info``,
        ``ceph_osd_info``, ``ceph_pool_info``, ``cib_info``, ``cloud_init_seed_info``,
        ``config_file_info``, ``image_file_info``, ``libvirt_secret_info``, ``migration_info``
        and ``vm_info`` are gone. Use ``ceph_info``, ``ceph_osd_map_info``, ``domain_info``
        and ``ha_info``, or run the module without ``_info`` in check mode.
      - The playbooks refuse the extra variables ``vm`` and ``vms`` together if they
        differ. Rename one if it is your own.
      - The repository's ``ansible.cfg`` shows only what changes, fails or needs attention.
        If a script reads the output, set ``ANSIBLE_STDOUT_CALLBACK=default``.
      - '``site.yml`` installs the manager on a host in the group ``manager``, and
        gives it root''s access to all nodes. If your inventory has such a group for
        something else, rename it first. Also rename groups called ``departing``,
        ``staying``, ``replaced``, ``osd_hosts``, ``staying_speaker``, ``replaced_speakers``,
        ``first_servers``, ``network_waiting``, ``upgrade_now`` or ``upgrade_old``,
        which the playbooks fill themselves.'
      - base - Unattended upgrades leave out Corosync, Pacemaker, Ceph, libvirt and
        QEMU, and never reboot a node. Run ``rolling_update.yml`` regularly; ``site.yml``
        warns when it is due.
      - ceph - Clusters of five or more nodes get five monitors. To keep three, list
        them in ``ceph_monitors``.
      - ceph - With more nodes than copies, the data of a lost node is copied to the
        others after ten minutes. Run ``drain.yml`` before longer work on a node,
        or raise ``ceph_out_after``.
      - ceph - ``ceph_osd_wipe`` refuses paths and patterns; remove them. It now names
        the present content of a disk, such as ``nvme-S4X2@3f2a91c07d5e``, so it never
        erases newer data. The error for a disk that isn't empty says what to write.
      - ceph_osd - ``state=absent`` leaves the data on the disk, also with ``wipe``.
        Erase it with ``ceph_osd_daemon``.
      - destroy.yml - It asks for the first digits of the cluster's ID instead of
        the inventory's name. A run without ``destroy_cluster`` prints what to pass.
      - 'ha - A node beyond ``ha_members_max`` without a BMC needs a watchdog by name;
        set ``ha_watchdog: /dev/watchdog0`` for it.'
      - ha - Fencing refuses a single name in ``ceph_monitors`` from three nodes on.
        List three or five, or remove the variable.
      - 'ha - The nodes log in to IPMI as operators instead of administrators. If
        your BMCs only let administrators switch the power, add ``privilege: administrator``
        to ``ha_bmc``.'
      - 'ha - ``ha_storage_fencing`` is now ``alone`` by default, with which ``ha_watchdog:
        auto`` uses no watchdog, because watchdogs reset all nodes when a switch restarts.
        Nodes lose theirs with the next ``rolling_reboot.yml``. To keep the old behavior,
        and if VMs use macvtap, set ``ha_storage_fencing: with``.'
      - ha - ``softdog`` no longer counts as a watchdog, because it hangs with the
        kernel. Name a hardware watchdog in ``ha_watchdog``, or remove the variable.
      - migrate.yml - It is now ``playbooks/vm/migrate.yml``, or ``cairn.hci.vm.migrate``,
        and ``ask.yml`` is in ``playbooks/steps``. Update your scripts and job templates.
      - 'network - The role no longer changes links that a running cluster uses. If
        your own playbook calls it, add ``import_playbook: cairn.hci.steps.network``
        after that play, which changes them one node at a time.'
      - preflight - A VM called ``localhost``, or like a group of the playbooks (``answering``,
        ``staying``, ``monitors`` ...), is refused. Rename it in the inventory, and
        run ``vm/rename.yml``.
      - preflight - A ``device_class`` that too few nodes have is refused. Add such
        disks, or remove it from the pool.
      - preflight - A ``vm_cpu_model`` that a node lacks is refused. Choose another,
        or leave that node out with ``vm_nodes``.
      - preflight - A new storage address for a member of the cluster is refused.
        Apply it with ``replace_node.yml``.
      - preflight - A node with no more than 5 % of its system disk left is refused.
        Free some space.
      - preflight - A running node that is missing from the inventory is refused.
        Put it back, and use ``remove_node.yml`` to get rid of it.
      - 'preflight - Clocks may be 0.5 s apart instead of 1 s. Fix the time servers,
        or set ``preflight_max_clock_skew: 1``.'
      - preflight - Dots in the names of disks are refused, because they could be
        those of another VM's disks. Before you upgrade, stop such a VM, rename the
        image with ``rbd rename``, and change ``name`` in ``vm_disks`` to match.
      - 'preflight - QEMU''s own memory counts, too: 96 MiB for each VM and 32 MiB
        for each disk. If the VMs of an almost full cluster no longer fit, lower ``libvirt_reserved_memory``,
        which used to cover this.'
      - preflight - The plan is no longer a fact. In your own plays, replace ``ansible_facts.cairn_plan``
        with ``cairn_plan``, which the role sets.
      - 'vm - New VMs and domains have a VNC screen on their node''s loopback address.
        To do without, set ``vm_vnc: false``, or ``vnc: false`` in the modules.'
      - 'vm - Without ``power``, the module leaves a VM stopped, also a new one. Add
        ``power: running`` to your own tasks.'
      bugfixes:
      - A job that AWX has sliced is refused, because each slice has only some of
        the nodes. Two of them could have changed the cluster at once, or created
        two clusters.
      - A live migration could fail, and so restart its VM, if an outgoing connection
        had taken its port on the target. These ports are reserved now, and a migration
        that fails early is tried once more.
      - A new VM could not start on Debian 12 if a node with Debian 13 had defined
        it, because its machine type was unknown there.
      - A node stayed off if its BMC powered it off but answered too late. It is powered
        on again.
      - A node with a watchdog stayed out of the cluster if its network took more
        than 90 seconds to come up after a boot.
      - A playbook with a ``--limit`` that leaves out all nodes fails. It used to
        do nothing and report success.
      - A slow node had only a minute to report its state, whatever ``ansible_ssh_timeout``
        said.
      - An unanswered question of an AWX survey counts as not set. With an empty ``rolling_timeout``,
        or one such as ``1h``, nodes were rebooted without waiting for their VMs to
        leave.
      - Ansible no longer prints cryptography's warning about DSA with each command.
        ``requirements.txt`` keeps cryptography below version 51.
      - Ceph's monitors elected for ever if their disks or processors were slow. They
        get longer timeouts for a while now.
      - Ceph's monitors held elections when a disk took 2 s to write. Their leases
        now also tolerate clocks that are 0.8 s apart instead of 0.4 s.
      - Draining a node, or moving a VM, restarted a VM if the processor of the other
        node lacked features that the VM used. Such a node is now avoided, and ``drain.yml``
        and ``migrate.yml`` refuse if there is no other.
      - If all monitors were lost and ``ceph_osd_wipe`` still had an old pattern,
        ``site.yml`` created a new cluster and erased every OSD. It now stops, also
        if the disks belong to storage VMs.
      - Pacemaker rejected messages above 128 KiB, a size that the configuration of
        some 1,000 VMs can reach.
      - 'Restarting libvirtd no longer starts VMs that were shut down, and a VM with
        ``vm_power: stopped`` doesn''t start with its node.'
      - Rolling playbooks say after 30 seconds which of Ceph's warnings they wait
        for. They used to wait for an hour in silence.
      - The addresses of a node in corosync.conf no longer follow ``ansible_host``,
        which may be in another network or behind NAT.
      - The operator's playbooks fail if the inventory has no nodes. They used to
        succeed without doing anything.
      - Two nodes with swapped ``ansible_host``, and a node of the cluster under another
        name, are refused. They used to get each other's hostname and storage address.
      - Without high availability, a new node could get the storage address of a running
        one that was missing from the inventory.
      - '``playbooks/status.yml`` fails if no node answers.'
      - '``site.yml`` no longer waits and fails because of an outage that is over.
        A failure counts only while the resource doesn''t work. What only Ceph remembers
        (``RECENT_CRASH``, slow heartbeats) is shown as a warning.'
      - '``site.yml`` reports a libvirtd that hangs before the first change. ``drain.yml``
        and ``status.yml`` no longer hang with it.'
      - ansible-core 2.22 no longer warns of each fact that a playbook reads as a
        variable. ``ansible.cfg`` now allows it.
      - base - Packages are also found on a system whose image was built less than
        an hour ago.
      - bridge - If the rollback timer expires while a change is checked, the error
        says so. It listed the restored links as the reason.
      - 'bridge - ``type: interface`` for one of our bonds or bridges, for example
        after it was removed from ``network_bonds``, deleted the file that creates
        it, so it was missing after the next boot. This is refused now.'
      - ceph_flag - Does nothing for a node without OSDs. It used to fail, and the
        rolling playbooks with it.
      - ceph_flag - The flag ``pause`` is recognized, so ``cluster_start.yml`` no
        longer leaves a paused cluster paused.
      - ceph_pool - Changing only ``size`` no longer changes ``min_size``, which could
        block all writes until the data had been copied.
      - cluster_stop.yml, destroy.yml, rolling_reboot.yml, rolling_update.yml - Refuse
        ``node``, ``vm`` and ``vms``, which they used to ignore.
      - destroy.yml - The other nodes are removed from ``/etc/hosts``, too.
      - domain, vm - A disk that moves to an RBD image is raw, whatever it was before.
      - domain, vm - A domain with a macvtap interface no longer gets a second interface
        with the same MAC address.
      - domain, vm - Added vCPUs are switched on through the guest agent, and a warning
        names VMs whose system does not use them.
      - domain, vm - Impossible changes are refused before the first domain of the
        task is changed, in check mode, too.
      - domain, vm - In a domain that another tool created, only the requested options
        change. Changing one option used to lose encryption, snapshots, monitors,
        tap names, boot order or memory settings from other parts of the XML.
      - ha - A VM that is no longer in the inventory counts once against its node's
        memory, not twice, so that Pacemaker stops no VMs for it.
      - ha - A dead BMC no longer keeps Pacemaker busy with restarts of its fence
        device, for which failovers and playbooks had to wait.
      - ha - A node that loses only its storage network is fenced after 15 seconds,
        and its VMs start elsewhere. They used to hang forever.
      - ha - A running VM whose resource is deleted by hand is stopped. Its node could
        be fenced instead, with all its VMs.
      - ha - Nodes that are fenced at the same time are powered on again. Each was
        asked to do that for the other, so both stayed off.
      - ha - The connections to remote nodes are spread over the members. ``ha_remote_timeout``
        sets how long a remote node may be silent.
      - ha - With about 200 VMs, no node could take over from Pacemaker's coordinator,
        and no VM was started any more. Run ``site.yml``.
      - ha_info - wait until Pacemaker is idle, not only until a pause in its work;
        ``site.yml`` could report new remote nodes as lost.
      - libvirt - The first run failed if the daemon happened to start between its
        configuration and its certificates.
      - network - On a running cluster, the nodes change their bridges, bonds and
        MTU one at a time. Each is drained and taken out of the cluster meanwhile.
        All nodes but the first used to change at once, which could cost the quorum.
      - preflight - A node keeps its storage address, its number and its monitor,
        whatever the order of hosts in the inventory. The address used to be the place
        in the list, so sorting the hosts swapped the addresses of running nodes.
      - preflight - A node with a full file system is no longer reported as having
        no Python, or as not answering.
      - preflight - Refuses ``ceph_pools`` without a pool that VMs use, and less room
        or other ``vm_nodes`` if a running VM would have no node to go to.
      - replace_disk.yml - A new OSD gets the weight of its disk, never 0, and only
        its share of a new device for databases.
      - storage_vm - Less memory and changes of ``vm_nics`` wait for ``rolling_reboot.yml``.
      - systemd cut the shutdown of a node short after 30 minutes, even if VMs were
        still migrating.
      - verify - Fails while Pacemaker or a node is in maintenance mode, in which
        no VM is restarted.
      - vm - A VM counts as stopped only when libvirt agrees. While Pacemaker had
        yet to probe a VM, its removal left it running.
      - 'vm - ``memory`` and ``vcpus`` can be left out. The module failed with ``size:
        None is not a size``.'
      - vm, vm_power - Wait as long as Pacemaker makes progress with starting or stopping
        many VMs.
      - vm/migrate.yml - A VM that was still migrating when ``migrate_timeout`` ran
        out was stopped and started again.
      deprecated_features:
      - Rename ``ha_domain`` to ``ha_failure_domain``, ``ha_token`` to ``ha_token_ms``,
        and ``-e leave_domains`` to ``-e leave_vms``. The old names work until 2.0.0,
        with a warning. Different values for both names are refused.
      known_issues:
      - Everything was tested on containers and emulated machines, and nothing on
        real hardware. ``docs/limits.md`` lists what has not been tested.
      - The test that leads from three empty servers to a cluster has never run to
        its end, because it needs KVM.
      - backup - A wrong ``backup_password`` reaches the nodes before ``site.yml``
        fails on it. There are no backups until a run with the right one.
      - backup - Backups belong to a name. A new VM with the name of an earlier one
        expires that VM's backups like its own.
      - backup - The TPM of a VM that isn't highly available is not in its backups.
      - ha - Preflight counts the memory of drained nodes, and a new strict ``vm_apart``
        can stop a VM for which no other node has room.
      - mirror - A cluster answers for the floating address of a VM that it has given
        away until ``site.yml`` has run there.
      - network - If a security group is renamed, a VM on a bridge that isn't in the
        inventory loses that group's rules.
      - storage_vm - A disk that ``ceph_osd_devices`` no longer matches leaves the
        storage VM at its next start, even if it has an OSD.
      - vm - If a renamed VM is recreated from its disks, a backup or a mirror, cloud-init
        repeats its first boot.
      major_changes:
      - Nodes can be removed (``remove_node.yml``) and replaced (``replace_node.yml``),
        and a cluster can grow from one server while its VMs run.
      - '``playbooks/upgrade.yml`` upgrades a running cluster from Debian 12 to 13,
        with Ceph, Pacemaker, libvirt and QEMU, one node at a time and without stopping
        a VM.'
      - backup - With ``backup_repository``, all VMs and the cluster's configuration
        are backed up each night with restic, and the backups are booted to test them.
        ``vm/restore.yml`` starts a VM from its backup at once. Single files and a
        whole cluster can be restored, too.
      - bootstrap.yml - Makes a cluster with a console from the addresses of its servers,
        and writes its inventory. It also restores a lost manager.
      - ha - A cluster can survive the loss of a rack or a room (``ha_survive``),
        and run on two servers with a witness (``ha_witness``).
      - ha - VMs survive an outage of the whole network, such as a switch restart.
        Every VM used to be killed after 4 seconds. A new service on the nodes, ``cairn-guard``,
        takes care of this.
      - installer - Servers without a system boot a Debian from ``make installer``,
        from a medium or by PXE, and ``site.yml`` copies it to ``installer_disks``.
      - manager - A host in the group ``manager`` gets a console, an API, a command
        line, and Prometheus with alerts. Every change there is a commit in the inventory's
        repository. The cluster doesn't depend on it.
      - mirror - New role that copies VMs with ``vm_mirror`` to a second cluster,
        which can take them over with ``playbooks/vm/promote.yml``. A VM can only
        run in one of the two clusters.
      - network - Isolated networks (``network_isolated``) span all nodes, with DHCP,
        routers, NAT, floating addresses, load balancers and BGP. They use OVN, and
        need Debian 13.
      - network - Security groups (``network_security_groups``) say what can reach
        a VM, also on bridges. ``trace.yml`` says what stops a packet.
      - services - The cluster serves block devices to Kubernetes and OpenStack, S3,
        and shares over CephFS and NFS (``services_clients``, ``services_shares``).
        ``playbooks/client.yml`` writes the keys and the configuration of a client.
      - vm - Snapshots of whole VMs, by hand or by schedule (``vm_snapshots``), rollbacks,
        clones (``vm_from``) and renaming; see ``playbooks/vm``.
      - vm - Windows and other systems can be installed from ISO images (``vm_cdroms``,
        ``vm_answer_files``, ``vm_os``), with Secure Boot and a TPM.
      - vm - ``vm/import.yml`` imports VMs from VMware, Proxmox VE, libvirt and disk
        images, and ``vm/export.yml`` writes OVA, qcow2 or raw files.
      minor_changes:
      - A run that changes nothing takes less than half the time.
      - An image that was imported needs no file on the controller any more, so that
        any controller can run the playbooks.
      - New VMs also accept the public half of ``ansible_ssh_private_key_file``, unless
        ``vm_ssh_keys`` is set.
      - 'Servers of different processor generations: if the nodes differ, VMs start
        with the best CPU that all nodes of the same vendor have in common, and can
        move between them in both directions. Running VMs keep their CPU until their
        next start.'
      - The certificate authority is renewed in its last year, together with the nodes'
        certificates. Live migration keeps working meanwhile. ``site.yml`` warns of
        certificates that expire within 60 days.
      - The inventory plugin ``cairn.hci.cluster`` gives other playbooks the VMs and
        nodes of the living cluster, in groups by state, node and the cluster's own
        inventory.
      - The nodes can serve a DNS zone with the names of all VMs and nodes (``network_dns``).
      - Your own variables may start like those of this collection, such as ``vm_name``
        or ``base_url``. Only what looks like a misspelling of ours is refused.
      - '``playbooks/awx.yml`` sets up AWX for a cluster: project, inventory, a job
        template with a survey for each of the operator''s playbooks, a workflow that
        asks before it applies the inventory, and a check every night.'
      - '``playbooks/rotate_secrets.yml`` replaces the keys of Ceph, Corosync, libvirt
        and live migration in a running cluster, without stopping a VM.'
      - balance.yml - Evens out the nodes with few live migrations; ``ha_balance``
        does it by schedule. A new VM starts where it keeps the cluster most even.
      - base - ``base_ssh_keys`` may log in as root.
      - benchmark.yml - New playbook that measures disks and links while VMs run,
        and names those that are slower than earlier or than their peers.
      - brief - A task that waits for something prints ``not yet`` instead of ``FAILED
        - RETRYING``.
      - ceph - With ``ceph_external``, the nodes use an existing Ceph cluster in place
        of their own, with rights only for their pools and addresses.
      - ceph - ``ceph_traffic_encrypted`` encrypts the traffic of the OSDs, with each
        other and with the VMs.
      - ceph_pool - ``erasure`` keeps the data of a pool's images erasure-coded, and
        ``failure_domain`` spreads it over racks or rooms.
      - cluster_stop.yml - ``-e emergency=true`` stops everything within five minutes,
        and the cluster starts by itself when the power is on again.
      - domain, vm - To change an existing disk or NIC, its name and the changed options
        are enough.
      - drain.yml - Sets ``noout`` for the node, and ``undrain.yml`` clears it, so
        that the node can be off for as long as the work takes.
      - ha - Timeouts and Pacemaker's limits grow with the cluster; ``ha_token_ms``
        applies to three members, and each further one adds 200 ms. ``ha_storage_timeout``
        and ``ha_remote_timeout`` allow for slow nodes.
      - ha - With ``ha_sleep``, nodes without OSDs are switched off while the others
        can do without them.
      - ha - With ``ha_ups``, the nodes watch their UPSs. Before these are empty,
        VMs shut down by priority, then the cluster and the nodes. If only one node
        loses its power, the others take over its VMs.
      - 'network, bridge - A network card keeps its name, by its permanent MAC address,
        when another kernel or PCI address would change it at the next boot. Upgrading
        only writes files: no node is drained for it, and no link is touched.'
      - network, bridge - The new variable ``network_vlans`` declares VLANs of an
        interface, bond or bridge. So servers with one or two network ports can carry
        storage, management and VMs on the same cable.
      - report.yml - New playbook that shows usage and growth by group of the inventory,
        and what will be full when; also as JSON.
      - role vm - New Linux VMs use a grown disk without a restart.
      - role vm - New variables ``vm_secure_boot``, ``vm_tpm``, ``vm_hyperv``, ``vm_clock``,
        ``vm_usb_devices``, ``vm_pinned_cpus``, ``vm_numa_nodes`` and ``vm_hugepages``.
      - role vm - The variables of UEFI and the state of a TPM follow a VM to any
        node. Existing VMs keep their variables on their node.
      - site.yml - A change of ``ceph_monitors`` moves the monitors. Without it, a
        monitor that makes their number even is removed.
      - status.yml - Says when each node was last fenced, so that a failure is still
        visible after the node has returned.
      - status.yml - Says why a node doesn't answer, and reports full disks, certificates
        that expire, paused VMs, maintenance modes, and VMs that were moved or banned
        by hand. The handbook has an index by symptom.
      - verify.yml - This new playbook compares the cluster with the inventory, and
        changes nothing. Run it every night.
      - vm - A disk whose ``pool`` changes in the inventory moves there while the
        VM runs. So do the disks of a node's own VM when it joins the cluster.
      - vm/power.yml - Starts, stops, pauses and restarts VMs within seconds, and
        changes nothing else.
      - vm_images - Images can also have the formats VMDK, VDI, VHD and VHDX.
      release_summary: "The cluster gets a console, backups, snapshots, isolated networks
        and upgrades, and its VMs survive an outage of the whole network.\n\nTo upgrade
        from 0.1.0, while the VMs keep running:\n\n1. Run ``pip install -r requirements.txt``,
        and go through the porting guide below. If your nodes have watchdogs, decide
        on\n   ``ha_storage_fencing`` first.\n2. Run ``site.yml --check --diff``,
        which names what it no longer accepts, then ``site.yml``.\n3. Run ``rolling_reboot.yml``,
        so that the new settings of watchdogs and Pacemaker take effect.\n4. Run ``rotate_secrets.yml``,
        and change the passwords of your BMCs: 0.1.0 wrote keys and passwords to the
        nodes' journals.\n\nSteps 3 and 4 migrate the VMs. Shut down those that can't
        move, such as VMs with ``vm_node``.\n"
      security_fixes:
      - Private keys for live migration, keys of Ceph's clients and passwords of BMCs
        were written to the journal of every node, and user data of VMs to the fact
        cache and the output of ``-vvv``. This is fixed. If you used an earlier version,
        run ``playbooks/rotate_secrets.yml`` once, and change the passwords of your
        BMCs. The handbook explains how (``docs/handbook/maintenance/secrets.md``).
      - The password of a BMC was on the command line of ``ipmitool`` once a minute,
        where every user of a node could read it. Change the passwords of your BMCs.
      - Whoever reached any address of a node could send frames into ``network_overlays``.
        With ``network_storage``, the nodes now accept them only from that network.
      - ceph_config - With ansible-core 2.22, it returned passwords that are options
        of Ceph.
      - config_file, cloud_init_seed - No longer return digests of secrets, from which
        a short password could be guessed.
    fragments:
    - features.yml
    - fixes.yml
    - fixes.yml
    - late-network.yml
    - porting.yml
    - reviews.yml
    - security.yml
    - summary.yml
    modules:
    - description: Read a virtual machine that another system has exported
      name: appliance_info
      namespace: ''
    - description: Wake nodes that are switched off to save power
      name: awake_node
      namespace: ''
    - description: Return the migrations that would even out the nodes
      name: balance_info
      namespace: ''
    - description: Find slow disks and links in a cluster that is in use
      name: benchmark
      namespace: ''
    - description: Let a node take part in a benchmark of the network
      name: benchmark_probe
      namespace: ''
    - description: Manage users of a server's own BMC
      name: bmc_user
      namespace: ''
    - description: Check and claim pools of an external Ceph cluster
      name: ceph_external_pool
      namespace: ''
    - description: Create, start and stop CephFS file systems
      name: ceph_fs
      namespace: ''
    - description: Remove servers from the maps of a Ceph cluster
      name: ceph_host
      namespace: ''
    - description: Put hosts into failure domains in Ceph's CRUSH map
      name: ceph_location
      namespace: ''
    - description: Link a Ceph pool to another cluster for RBD mirroring
      name: ceph_mirror
      namespace: ''
    - description: Finish an upgrade of Ceph
      name: ceph_release
      namespace: ''
    - description: Manage shares of a CephFS file system
      name: ceph_share
      namespace: ''
    - description: Check and download the upgrade to Debian's next release
      name: debian_release
      namespace: ''
    - description: Find out how to become root on new servers
      name: first_login
      namespace: ''
    - description: Copy the installer from a server's memory to its disks
      name: installation
      namespace: ''
    - description: Move virtual machines between two clusters that mirror their disks
      name: mirrored_vm
      namespace: ''
    - description: Return information about isolated networks
      name: ovn_info
      namespace: ''
    - description: Manage isolated networks in OVN
      name: ovn_network
      namespace: ''
    - description: Propose an inventory for new servers, and write it if people agree
      name: proposal
      namespace: ''
    - description: Import the disks of a machine from another system into RBD
      name: rbd_import
      namespace: ''
    - description: Get the inventory of a lost manager back from the nodes
      name: recovery
      namespace: ''
    - description: Create the disks of virtual machines from backups
      name: restored_vm
      namespace: ''
    - description: Manage the users of Ceph's S3 gateway
      name: s3_user
      namespace: ''
    - description: Return how a new server is cabled, and which of its disks are empty
      name: server_info
      namespace: ''
    - description: Run site.yml with an inventory that was just written
      name: site_run
      namespace: ''
    - description: Say whether a packet would reach a VM
      name: trace
      namespace: ''
    - description: Report who uses how much, and what will be full when
      name: usage_report
      namespace: ''
    - description: Back up virtual machines now
      name: vm_backup
      namespace: ''
    - description: Create the disks of new virtual machines as clones of other machines
      name: vm_clone
      namespace: ''
    - description: Move the disks of VMs to other pools, or from a node into the cluster
      name: vm_disk
      namespace: ''
    - description: Write a VM of the cluster to files
      name: vm_export
      namespace: ''
    - description: Start, stop, pause and restart virtual machines
      name: vm_power
      namespace: ''
    - description: Rename virtual machines
      name: vm_rename
      namespace: ''
    - description: Take and remove snapshots of virtual machines, and roll back to
        them
      name: vm_snapshot
      namespace: ''
    - description: Return the snapshots of virtual machines, and the space that they
        hold
      name: vm_snapshot_info
      namespace: ''
    plugins:
      callback:
      - description: Show only what changes, fails or needs attention
        name: brief
        namespace: null
      filter:
      - description: Format a plan for balancing as text tables
        name: balance_table
        namespace: null
      - description: Format a benchmark as text tables
        name: benchmark_table
        namespace: null
      - description: Say which clones keep VMs from being removed
        name: clone_problem
        namespace: null
      - description: Split a comma\-separated value into names
        name: comma_separated
        namespace: null
      - description: Collect the sizes of VMs and nodes for a report
        name: declared_usage
        namespace: null
      - description: Plan the replacement of a disk with OSDs
        name: disk_replacement
        namespace: null
      - description: Find certificates that expire soon
        name: ending
        namespace: null
      - description: Read the description of a VM on another system
        name: foreign_machine
        namespace: null
      - description: Assign the disks of a machine to RBD images
        name: import_disks
        namespace: null
      - description: Find out where a VM to import is
        name: import_source
        namespace: null
      - description: Convert a machine of another system to the variables of a VM
        name: imported_vm
        namespace: null
      - description: Write hosts and their variables as lines for an inventory
        name: inventory_lines
        namespace: null
      - description: Convert the operator's actions to job templates of AWX
        name: job_templates
        namespace: null
      - description: Read the keys in a keyring of Ceph
        name: keyring_secrets
        namespace: null
      - description: Reach hosts behind the nodes with SSH
        name: proxy_command
        namespace: null
      - description: Choose the variables of a VM that is restored from a backup
        name: restored_variables
        namespace: null
      - description: Create Pacemaker's resources for S3 and NFS
        name: service_elements
        namespace: null
      - description: Tell how long virtual machines may take to shut down
        name: shutdown_timeout
        namespace: null
      - description: Format snapshots of VMs as a text table
        name: snapshot_table
        namespace: null
      - description: List the virtual machines that have an old key of their disks
        name: started_before_key
        namespace: null
      - description: Explain why nodes did not answer
        name: unanswered
        namespace: null
      - description: Choose the nodes that an upgrade of Debian works on
        name: upgrade_order
        namespace: null
      - description: Format a report of usage as text tables
        name: usage_table
        namespace: null
      - description: Find updates that wait for an administrator
        name: waiting_updates
        namespace: null
      - description: Add the user data of the inventory to parts of the plan
        name: with_user_data
        namespace: null
      inventory:
      - description: VMs and nodes of the living cluster
        name: cluster
        namespace: null
      lookup:
      - description: Pack a folder of the controller into an archive
        name: archive
        namespace: null
      - description: Return a new password that the BMCs of all makers accept
        name: bmc_password
        namespace: null
      - description: Read a variable under its new or its old name
        name: renamed
        namespace: null
      vars:
      - description: Reach virtual machines in isolated networks
        name: isolated_vms
        namespace: null
    release_date: '2026-12-31'
  1.1.0:
    changes:
      breaking_changes:
      - An inventory that Ansible has read only in part is refused, such as one with
        a syntax error, or with a host that an INI file defines twice. It used to
        be applied that far. Correct the line that the message names.
      - Playbooks create no groups, and ``status.yml`` no longer sets the facts of
        ``steps/ask.yml``. If a playbook of yours needs these, or the groups ``answering``,
        ``speakers`` and ``with_storage_vm``, import ``steps/ask.yml``.
      - ceph - Refuses a new or larger disk in a pool that is nearly full. Delete
        data or snapshots, or add disks.
      - ceph - Refuses nodes with a Ceph that cairn.hci didn't create. ``site.yml``
        used to replace its ``ceph.conf``, and ``destroy.yml`` erased it. Adopt one
        of ceph-ansible with ``adopt.yml``; remove any other with the tool that made
        it.
      - ceph - Refuses two paths of one disk, and a disk that two nodes would take.
        Set up multipath-tools, or name one path on one node. Patterns and filters
        skip removable, read-only and remote disks; existing OSDs stay.
      - ha - Refuses a Redfish BMC that lists several systems, or whose system has
        the UUID of another node. Fencing used to switch off the last system and report
        success. Set ``ha_bmc.system``, and test the fencing.
      - ha - The VMs of a lost node start about 8 s later, unless its BMC says that
        it has no power. Watchdogs get 12 s instead of 5 s from the next reboot on,
        and remote nodes 14 s instead of 10 s. To keep the old times, set ``ha_silence_seconds``
        to 0.
      - ha - The new service ``cairn-lookout`` uses UDP port 5413. Let firewalls between
        the nodes pass it.
      - network - Refuses to take over an interface with a hook, firewall rule, mapping
        or route that would lose its effect. "Taking over a server's network" in the
        handbook has the remedy for each.
      - preflight - Refuses a mistyped ``ansible_host``, a gateway with a prefix,
        a path as SSH key, an empty variable that a role would fail on, a new VM that
        is named by its address, and a VM with the address of a manager outside the
        cluster. Correct the value that the message names.
      - preflight - Refuses a near miss of one of our variables, and one on hosts
        where it has no effect. Correct or move it. Doubtful cases get a warning.
      - preflight - Refuses a node without KVM among nodes with it; a witness may
        differ. Enable virtualization in its firmware, or set ``libvirt_domain_type``
        to ``qemu``. A node on which apt finds a broken package source is refused,
        too; correct it in ``/etc/apt``.
      - preflight - Refuses a value that YAML or INI turns into another, such as ``0100``,
        or a password ``1.10``. Put it in quotes, or leave out the leading zero of
        a number.
      - preflight - Refuses more than 256 nodes or 20,000 VMs. The manager refuses
        an inventory file of more than 1 MiB, and a request with more than 1,000 edits
        or 32 levels of nesting. Split the cluster, the file or the request.
      - preflight - Refuses your own ``vm_flavour`` and ``vm_flavours`` in another
        form than ours, on a VM without ``vm_vcpus`` or ``vm_memory``, unless a template
        uses them. Rename them.
      - services - The first run restarts NFS with a lease of 10 s instead of 30,
        and an idle client may be too late to reclaim its locks. To avoid that, set
        ``services_nfs_lease`` to 30, and lower it later.
      - vm - A limit (``iops``, ``bandwidth``) that isn't in ``vm_disks`` is lifted.
        Declare those that you have set by hand.
      - vm/import.yml - Refuses a guest that is hibernated, or has an encrypted, shared
        or truncated disk. Shut it down fully, give it a plain disk of its own, or
        copy the file again.
      bugfixes:
      - A migration could leave a guest running on both nodes if its last answer got
        lost, or start it twice if its node was lost just afterwards.
      - A snapshot, backup or larger disk right after an outage of more than 30 s
        cut the running VM off from its disk. A VM that Ceph has blocklisted is now
        restarted, instead of staying paused.
      - AWX - A job no longer undoes what people have changed in the console.
      - Playbooks went on after a host had become unreachable. ``remove_node.yml``,
        ``remove_osd.yml`` and ``replace_disk.yml`` could then stop OSDs or erase
        a node before their data had moved.
      - The migration of a large or busy VM could crash its QEMU, when TLS changed
        its keys.
      - With a timeout of 0, a drain, a rolling update, the removal of a node and
        ``cluster_stop.yml`` went on while the VMs were still there.
      - backup - A backup made by hand is kept for at least 14 days. Hourly backups
        keep 24, unless ``vm_backup_keep.hourly`` is set.
      - backup - A restore or a long backup made a healthy repository count as damaged,
        and backups failed during the check. Wrong credentials and a server that is
        down were reported as a missing repository.
      - backup - Good backups could expire while damaged ones were kept. None expires
        until the repository has passed its check.
      - backup - Leftover snapshots made ``rbd trash rm`` and ``rbd trash purge``
        fail.
      - ceph - An OSD that has just stopped is not destroyed before the others serve
        its data, and ``replace_disk.yml`` waits for that.
      - ceph - Each node gets its own ``ceph_osd_memory``, in any unit. A pool without
        the autoscaler keeps its placement groups. The cluster keeps its fsid if all
        monitors are stopped and every ``ceph.conf`` is deleted.
      - ceph - OSDs and managers start however long their node has heard no monitor,
        and an OSD that is often marked down comes back.
      - ha - After a power cut, the slowest server was switched off in the middle
        of its boot. Pacemaker gave up fencing a node after ten attempts.
      - ha - Fencing works with IPMI BMCs that need the administrator's level, and
        with Redfish BMCs that lack ``On``.
      - libvirt - VMs migrate between boards with the same SMBIOS UUID. libvirtd restarts
        once for that; VMs keep running.
      - libvirt - With ``libvirt_domain_type`` auto, existing VMs are never redefined
        as emulated.
      - manager - Forms no longer change values by themselves, or lose the disks and
        interfaces of a VM's group. Of two simultaneous changes of networks, the second
        no longer takes the first back.
      - manager - OpenID claims may also come from the userinfo endpoint or the access
        token, and may be paths such as ``realm_access.roles``.
      - manager - Removing a VM keeps its disks if you choose that, also if a group
        sets ``vm_delete_disks``. Detaching a disk or an interface no longer renames
        the ones after it.
      - manager - The prediction said "No restart" for a change that restarts a VM.
        Opening the serial console typed into the guest.
      - monitoring - Slack, Discord and mail on port 465 get their alerts. A node's
        metrics go on while Ceph is down or a disk's statistics are invalid.
      - network - A node with netplan waited 45 s at each boot, for which the others
        could fence it.
      - network - A takeover keeps the MTU, addresses, routes, rules, hooks and VLANs
        of ifupdown, ifupdown2, netplan and systemd-networkd, and is rolled back if
        anything is missing. cloud-init no longer undoes it at boot.
      - preflight - A VM whose derived MAC address is taken gets another one. Existing
        VMs keep theirs.
      - vm - Cloud images without bash get a working login, and a static IPv6 gateway
        works with cloud-init 22. The seeds of existing VMs are rewritten once, which
        restarts nothing.
      - vm - VMs start with 241 GiB of memory or more, and with huge pages of any
        size. If a VM that has grown to exactly its maximum with an earlier release
        doesn't start, raise ``vm_memory_max``.
      - vm/import.yml - Reads VHD files whole, verifies each line of a manifest, and
        keeps the boot disk, UEFI and the memory of a ballooned guest. It checks the
        room before the old machine is shut down, and no longer takes unknown formats
        as raw disks.
      deprecated_features:
      - The 13 ``_info`` modules of 0.1, such as ``vm_info``, work again. They return
        no secrets and no ``sha256``. Like the old names of variables, they have no
        date of removal.
      - The playbooks ``migrate.yml`` and ``ask.yml`` of 0.1 work again. Prefer ``vm/migrate.yml``
        and ``steps/ask.yml``.
      known_issues:
      - AWX doesn't list ``site.yml``, ``vm/demote.yml``, ``vm/resync.yml``, ``migrate.yml``
        and ``ask.yml`` as playbooks, so it can't run them.
      - See also the known issues of 1.0.0, below.
      - network - ``nft flush ruleset`` on a node, with which Debian's ``/etc/nftables.conf``
        begins, removes the rules of security groups. ``site.yml`` and ``verify.yml``
        don't notice.
      - vm - With KVM, new VMs cannot migrate between nodes with Debian 12 and 13,
        so ``upgrade.yml`` can stop halfway.
      major_changes:
      - A live migration that fails leaves its VM running where it was, and the run
        says why. A drain, a balance or a rolling update stops there; with ``ha_drain_restarts``,
        a drain restarts the VM elsewhere.
      - The new service ``cairn-migrate`` carries out migrations instead of Pacemaker.
        They delay no failover, have no time limit, show their progress, and can be
        cancelled. ``crm_mon`` shows a VM as blocked during a move that Pacemaker
        has decided.
      - adopt.yml - Takes over a running Ceph that ceph-ansible has installed on the
        same servers. With ``ceph_ansible``, ``site.yml`` lets ceph-ansible install
        a new one.
      - ha - A node that is silent for up to 8 s (``ha_silence_seconds``) keeps its
        VMs.
      - ha - ``cairn-lookout`` ends partial faults, such as a frozen OSD, a hanging
        disk, or two nodes that can't reach each other. The status names the link,
        MTU or disk at fault.
      - network - A bridge can have a ``pool`` of IPv4 or IPv6 addresses. A new VM
        gets a free one and keeps it, and Ansible reaches it there.
      - selftest.yml - Tests BMCs, networks, migration, snapshots, backups and alerts
        with tiny guests of its own, and names the cause of each failure. With ``cut_power``,
        it also measures a failover.
      minor_changes:
      - Backups, snapshots, mirror records, the recovery file and the manager's data
        carry the version of their format. A newer one is refused.
      - Failing modules and playbooks return ``problems``, each with a ``code``. Playbooks
        work without ``inject_facts_as_vars``.
      - New playbooks - ``reboot.yml`` reboots one node, ``vm/cancel_migration.yml``
        cancels migrations, and ``support.yml`` writes an archive for a bug report,
        without secrets.
      - The reference marks the modules and filters that are only steps of our playbooks.
        New ones of that kind may change in any release.
      - backup - Needs fewer reads and less time for large repositories, and restores
        fetch up to 32 pieces at once. Each node keeps 256 MiB for restic for each
        TiB of disks. See ``backup_memory``, ``backup_cache`` and ``backup_check_days``.
      - backup - ``cairn-backup`` has the commands ``forget``, ``damaged`` and ``restic``,
        and a man page.
      - bootstrap.yml - Offers storage VMs where the hardware allows them, and proposes
        disks in hot-plug bays.
      - ceph - New are ``network_cluster``, ``ceph_local_config`` and ``ceph_overcommit``.
        The first pool on a set of disks is created with about 100 placement groups
        for each OSD. A plain ``poweroff`` or ``reboot`` sets ``noout`` for the node's
        OSDs.
      - ha - A migration raises the guest's pause in steps up to ``ha_migration_pause_ms``
        (2 s, instead of 10 s after 15 minutes). On Debian 13, it uses several connections
        on fast links (``ha_migration_streams``).
      - libvirt - Nodes keep more memory from VMs, as Ceph advises. An existing cluster
        whose VMs don't fit gets a warning, and keeps its room. ``libvirt_memory_overcommit``
        promises more memory than a node has.
      - manager - A VM's page has all power states, backup, restore, export and schedules,
        and the list of VMs acts on a selection. One click adds an imported or restored
        VM to the inventory.
      - manager - A node's page shows disks with SMART, interfaces, BMC, updates and
        journal. Charts show what slows a VM down, and the history shows fencings
        and failovers.
      - manager - Most changes of VMs are predicted without a playbook run, and reach
        the VM before ``site.yml`` does the rest. INI and JSON inventories can be
        edited.
      - manager - Networks and security groups have forms and ``cairn network``. ISOs,
        images and OVAs can be uploaded, or downloaded from a URL.
      - manager - Users are managed in console, API and ``cairn user``, and can have
        a second factor and tokens that expire. ``manager_ldap`` adds logins by LDAP
        or Active Directory, and ``manager_acme`` a certificate by ACME.
      - manager - Users with the role ``change`` can open a root shell on a node.
        Set ``manager_shell`` to false to forbid that.
      - monitoring - Alerts also go to Slack, Discord, Teams and ntfy, and ``cairn
        alerts test`` tests each receiver. ``monitoring_grafana`` runs Grafana behind
        the console's login.
      - monitoring - ``RepositoryFails`` only means damage; a late check is the new
        ``RepositoryUnchecked``. ``StorageWarning`` leaves out what Ceph only remembers,
        such as ``RECENT_CRASH``.
      - network - ``send`` in a security group limits what its VMs can send. Security
        groups and NFS exports take ranges of addresses.
      - services - A client of the type ``xcpng`` gets a storage repository for XCP-ng
        or XenServer. NFS is back within 45 s after the loss of its node.
      - site.yml - Runs only the roles that have work, and still repairs changes by
        hand. ``--list-tasks`` shows one line for each role; the tags are the same.
        Planning is several times quicker.
      - vm - New VMs get version 2 of the virtual hardware, and Microsoft's Secure
        Boot certificates of 2023 if a node runs Debian 13. Existing VMs keep theirs
        until you set ``vm_hardware`` or ``vm_secure_boot_update``.
      - vm - New are named sizes (``vm_flavours``), tagged ``vlans`` on an interface,
        ``preload`` for images, and the power states ``powered_off`` and ``reset``.
      - vm/import.yml - Imports from XCP-ng and XenServer (``xcpng://`` or XVA files),
        exports of oVirt, and appliances with gzipped or split disks, CDs or several
        machines. It keeps Secure Boot and the TPM device, and first names what it
        doesn't carry over.
      release_summary: "What you bring (a server's network, disks, BMCs, an inventory,
        a guest) is kept as it is, or named before anything changes. A failed\nmigration
        leaves its VM running, and a node that pauses for up to 8 s keeps its VMs.
        New are address pools, a self-test, the adoption of\na Ceph of ceph-ansible,
        imports from XCP-ng, and users, networks and uploads in the console.\n\n**Upgrade
        soon.** With 1.0.0, fencing could switch off the wrong server, good backups
        could expire, a migrated VM could run twice, and a\ntenant could get rights
        for all VMs.\n\n**To upgrade**\n\n1. Read the breaking changes, and install
        ``requirements.txt`` again.\n2. Run ``site.yml --check``, then ``site.yml``.
        The fixes reach the nodes with that run. VMs keep running.\n3. If you use
        AWX, see the known issues, and run ``awx.yml`` again. Only then does AWX refuse
        an inventory that Ansible has read in part,\n   and put a hosts file of any
        name into the cluster's backup.\n4. If your backup repository has ever failed
        its check, repair it as \"When backups fail\" in the handbook says.\n5. A
        cluster of 0.1 is asked once before defaults change its fencing or Ceph, or
        start a manager or backups. See \"From 0.1\" in the\n   handbook, and ``preflight_new_defaults``.\n"
      security_fixes:
      - manager - A tenant whose name the OpenID provider wrote in another case, such
        as ``Shop1`` for ``shop1``, got the provider's role for all VMs. They now
        get the declared rights, or are refused if these are higher than the provider's.
      - preflight - A message showed the part of a password that YAML cuts off at
        a comma.
      - vm/import.yml - The refusal of a source such as ``proxmox://root:PASSWORD@pve1/100``
        showed the password.
    fragments:
    - 1.1.0.yml
    modules:
    - description: Check that an inventory takes nothing away from the Ceph that it
        adopts
      name: ceph_adoption_check
      namespace: ''
    - description: Describe a Ceph that another tool has installed
      name: ceph_adoption_info
      namespace: ''
    - description: Propose an inventory for a Ceph of ceph\-ansible
      name: ceph_adoption_proposal
      namespace: ''
    - description: Make sure that the disks for ceph\-ansible are empty
      name: ceph_ansible_disks
      namespace: ''
    - description: Run ceph\-ansible for a new cluster
      name: ceph_ansible_run
      namespace: ''
    - description: Return the state of a node and of its cluster in one call
      name: health_info
      namespace: ''
    - description: Install the collection's library on a node
      name: node_library
      namespace: ''
    - description: Add Microsoft's certificates of 2023 to the UEFI variables of VMs
      name: secure_boot_certificates
      namespace: ''
    - description: Carry out one step of the self\-test
      name: selftest
      namespace: ''
    - description: Let a node take part in the self\-test
      name: selftest_probe
      namespace: ''
    - description: Show the state of the cluster as tables
      name: status
      namespace: ''
    - description: Write the archive for a bug report
      name: support_archive
      namespace: ''
    - description: Collect versions, status, journals and configuration of a machine
      name: support_info
      namespace: ''
    - description: Build the disk image of the self\-test's guests
      name: tiny_guest
      namespace: ''
    - description: Check whether a playbook may act, and choose its hosts
      name: verb
      namespace: ''
    - description: Compare the state of the cluster with its plan
      name: verification
      namespace: ''
    - description: Find the roles that have work on a host
      name: work_info
      namespace: ''
    - description: Read or stop a virtual machine in a pool of XCP\-ng or XenServer
      name: xapi_vm
      namespace: ''
    plugins:
      filter:
      - description: Convert the receivers of alerts to settings of Alertmanager
        name: alert_receivers
        namespace: null
      - description: Name the RBD images for the CDs of an imported VM
        name: import_cds
        namespace: null
      - description: List the files of a machine
        name: import_files
        namespace: null
      - description: Name what an import does not carry over
        name: import_notes
        namespace: null
      - description: Write a script that starts a program of the library
        name: launcher
        namespace: null
      - description: Tell whether a node needs the library
        name: outdated_library
        namespace: null
      lookup:
      - description: Read a variable of this collection, checked and converted
        name: checked
        namespace: null
      - description: Return what a check of a playbook has decided
        name: decided
        namespace: null
      - description: Derive an option of node\_info from the inventory
        name: node_option
        namespace: null
      - description: Return the address that a VM has from the pool of its bridge
        name: pool_address
        namespace: null
    release_date: '2027-01-04'
  1.2.0:
    changes:
      breaking_changes:
      - domain - A disk in a volume group whose name begins with ``cairn-``, and doesn't
        end in ``-vg``, is taken for a volume of a pool. Rename such a group before
        the upgrade.
      - preflight - A VM can't have the address of a BMC, or any address of a node.
        A new VM gets that of the nodes' name server only if its interface lists it
        in ``dns``; for an existing VM, that is a warning.
      - preflight - A comment that an INI file makes part of a value is refused; move
        it to a line of its own. So is a name for the user of a new VM that ``useradd``
        would refuse.
      bugfixes:
      - A failed or interrupted migration no longer cancels the migrations or the
        drain of somebody else.
      - A migration no longer makes all remote nodes read the whole CIB, which slowed
        it down and could make a drain give up.
      - A node is not rebooted if a VM was started there after its drain, and a drain
        no longer shuts down a new VM that can't leave.
      - A rollback, restart, rename or restore no longer starts a VM that somebody
        has switched off meanwhile.
      - A run that finds the cluster locked by the manager no longer advises ``cluster_lock=false``.
      - A snapshot during a migration no longer pauses the VM until the copy ends,
        and can no longer resume the copy, which let the VM run twice.
      - A snapshot of several disks is taken again if its VM was shut down meanwhile,
        because the disks could be of different moments.
      - A snapshot that was interrupted no longer ends a later pause of its VM.
      - AWX lists ``site.yml`` again, so ``awx.yml`` can create its template, the
        schedule, the workflow and the teams.
      - After the reboot of a remote node, ``reboot.yml`` and the rolling playbooks
        no longer wait in vain for Pacemaker to connect to it.
      - On Debian 13, balancing and putting nodes to sleep failed in a tight cluster
        with "crm_simulate does not report where VMs would run".
      - On a busy node, a module or job could abort in librbd when it closed an image
        that it had just opened.
      - The health errors about old keys that a Ceph with the fix for CVE-2025-30156
        reports (``AUTH_INSECURE_*``) no longer stop playbooks halfway.
      - The install command, alerts and some links in the console named a repository
        that doesn't exist. Alerts and the console now link to the manager's own handbook,
        and the login leads on to the section.
      - '``awx.yml`` updates AWX''s project first. AWX refused the templates of playbooks
        that were newer than its last update.'
      - '``rolling_update.yml`` refuses to change Ceph''s major release, before it
        changes the first node. ``upgrade.yml`` refuses a source that would install
        another Ceph than Debian''s.'
      - adopt.yml - A device class that Ceph would not detect becomes ``ceph_osd_class``,
        also ``ssd`` and ``hdd``. Links of Open vSwitch, InfiniBand and other kinds
        are named, and used for Ceph's networks.
      - adopt.yml - The proposed inventory names each option of Ceph that also applies
        to new disks, OSDs and pools, and the modules that the managers stop loading.
        The nodes get Ceph's defaults for ``rbd_default_features`` and ``rbd_blocklist_on_break_lock``.
        If you have adopted a cluster with other values, set the defaults in the section
        ``client`` of ``ceph_local_config``.
      - backup - The failure of one VM no longer ends the scheduled snapshots, or
        the tests of backups, of the others.
      - backup, ha - A change of summer time no longer doubles or skips a backup,
        a scheduled snapshot, or the hours of ``ha_sleep`` and ``ha_balance``.
      - base - ``site.yml`` applies its sysctl settings again if the kernel has other
        values.
      - bootstrap.yml - A network card below a macvlan or VXLAN no longer counts as
        unused.
      - bootstrap.yml, adopt.yml - An NVMe disk is named by the link with the number
        of its namespace, because the other link moves between namespaces.
      - ceph - When a silent node had returned, the monitors could elect again and
        again for 15 s.
      - ha - A VM with a disk that lacks the feature ``exclusive-lock`` could not
        start.
      - ha - A guest that goes to sleep is woken. It counted as healthy, and a stop
        cut its power.
      - ha - A run waits for a start that is still under way on a slow node, and no
        longer reports that no node can take the VM.
      - ha - After the monitors had been slow, the next failover could take half a
        minute.
      - ha - If the source of a migration was lost just after the switch, the guest's
        next pause restarted it.
      - ha - On a kernel that doesn't show a watchdog's timeout in sysfs, the second
        run no longer takes the watchdog out of the fencing.
      - ha - The guard loads its rules at once when a firewall removes them, not only
        when the monitors' timeout is over. The guard and the lookout remove a saved
        copy of their rules that a firewall brings back.
      - ha - The room of a node in Pacemaker no longer changes when its kernel counts
        a few MiB of memory more or less, as after a reboot.
      - libvirt - With KVM, AppArmor kept a running VM from getting its first virtio
        interface.
      - manager - "Add a disk" no longer reuses a detached disk with its data, and
        only offers pools that can have disks.
      - manager - A VM's page shows no schedule of backups without a repository, and
        says only once that the VM is gone.
      - manager - A change is checked again against the inventory that it is committed
        to. Two changes that were each valid could give two VMs one address, or take
        more room than there was.
      - manager - A misspelt VM starts no run, and the refusal suggests the right
        name.
      - manager - A node that reboots leaves no traceback in the journal.
      - manager - A prediction is no longer listed as done.
      - manager - A refused screen, console or shell no longer leaves a traceback
        in the journal.
      - manager - A removal is no longer lost if the manager is killed right after
        its commit.
      - manager - A tenant can remove a VM, also with its disks, and can apply again
        or revert a removal or a new VM whose run has failed.
      - manager - After Ctrl-C, ``cairn`` says that the task goes on, and how to cancel
        it.
      - manager - After a start, the time of the front page grew with the number of
        nodes times the number of VMs.
      - manager - LDAP groups with ``memberUid`` count for names with capitals.
      - manager - Other people's changes and runs no longer push a tenant's own out
        of the history.
      - manager - Predictions and results no longer show the effects of other changes
        as their own, and describe a new image in plain words.
      - manager - Reverting a removal brings the VM's disks, UEFI variables and TPM
        back from the trash. It gave the VM empty disks without a warning; now you
        have to ask for those.
      - manager - The form for a new VM suggests no disk that is larger than the free
        space of its pool.
      - manager - The revert of a push takes back all of it, or is refused. It could
        shrink to the settings of single hosts.
      - manager - The waiting work of a user of the directory or the OpenID provider
        was refused after their logout.
      - manager - ``cairn runs cancel`` exits with 0 when it has cancelled a run.
      - manager - ``cairn`` no longer folds an ID over two lines, nor any row when
        its output goes to a pipe or file.
      - migration - Another target for a VM that is being copied no longer cancels
        both migrations.
      - mirror - A VM that started during a long round of copies was copied as if
        it were off, and one that migrated ended the round.
      - mirror - After a disk was added, a VM could not be taken over until that disk
        had arrived. A disk that arrived after a takeover stopped the VM.
      - mirror - While the second cluster was away, the loss of one node could keep
        mirrored VMs from failing over.
      - monitoring - A bridge without ports no longer raises ``LinkDown``. A cable
        that is pulled raises it for the card, and not again for its bridge and VLANs.
      - monitoring - A disk counts as failing if ``smartctl`` marks an attribute other
        than a temperature as ``FAILING_NOW``.
      - monitoring - An unreadable certificate or an odd character in a disk's model
        no longer ends a node's other metrics.
      - monitoring - Errors that a SATA or SAS disk could not correct are counted.
        After the upgrade, ``DiskErrors`` fires for a day for each disk that already
        has some.
      - monitoring - The alerts and a node's page read a disk in the same way, by
        the names that ``smartctl`` gives its attributes. ``DiskWornOut`` also fires
        for SATA SSDs whose standard indicator is missing or stands still, and no
        longer for those whose indicator is always 255.
      - monitoring - The label ``device`` names the member of a RAID controller, such
        as ``bus/0 megaraid,4``, instead of ``0``.
      - monitoring - The run fails if Grafana can't query Prometheus.
      - ovn - ``site.yml`` repairs the link of a router's bridge, and the address
        of the databases, if they were changed in Open vSwitch.
      - preflight - A variable whose value is ``omit`` counts as not set, except for
        ``ansible_host``.
      - role vm - A run leaves a VM alone that was changed, removed, started or stopped
        after the run began, and says so.
      - selftest - A step that crashes in a library is reported with that library's
        message.
      - upgrade.yml - It no longer fails with "conflicting action statements" after
        it has drained the first node.
      - upgrade.yml - VMs with hardware 2 can't migrate between Debian 12 and 13,
        so the upgrade stopped halfway. It now names them before it changes anything;
        they need ``vm_hardware`` 3 and a restart. Drains and migrations refuse such
        moves beforehand.
      - vm - A VM can be removed while it migrates, or while the node that it came
        from is drained.
      - vm - On Debian 13, Pacemaker was not told which nodes lack CPU features of
        a running VM with hardware 2, and moves to them were not refused.
      - vm - Only the VMs that differ are written to Pacemaker. A long run no longer
        stops a VM that somebody has started meanwhile.
      - vm/import.yml - Another chipset, graphics card, model of interface or number
        of sockets is named, as is an operating system that isn't recognised. The
        refusal of a file with a VM's settings, such as a ``.vmx``, says what to import
        instead.
      - vm/import.yml - Interfaces from OVF and libvirt keep the order of their slots.
        A guest of Xen whose clock is in a time zone gets ``vm_clock=localtime``.
      - vm/import.yml - a VM that the inventory makes from a ``vm_image`` is refused
        before the old machine is stopped, instead of failing after its disks were
        copied.
      - vm_power - Stopping a VM that Pacemaker is about to start keeps it off, and
        starting one that it is about to stop starts it again.
      - vm_snapshot, backup - A VM with several disks is paused if its guest agent
        hangs. If a freeze ends too early, the snapshot is taken again with the VM
        paused.
      major_changes:
      - A cluster can do without Ceph. An inventory that has ``storage_pools`` and
        no disks for Ceph keeps its records in Debian's etcd. An existing cluster
        keeps its Ceph.
      - A pool of the kind ``mirrored`` keeps the disks of each VM on a pair of nodes
        with DRBD, on Debian 13. The VM migrates and fails over within its pair, which
        is chosen for it, or named in ``vm_pair``.
      - 'Every node has the command ``cairn``, which works without the manager: status,
        lists, the serial console, power, migrations, snapshots and drains.'
      - backup - Backs up disks in those pools in the same format, and reads only
        what has changed while the VM has been running. Any backup can be restored
        to any pool. The self-test's new part ``pools`` lets each node write to its
        pools.
      - manager - One console shows and operates several clusters, and so do the API,
        the Python client and ``cairn --cluster``. ``cairn cluster add`` writes ``manager_clusters``
        and ``manager_trusts``. Each cluster keeps its own users and rights.
      - manager - Tasks on different VMs run side by side, also during a drain, a
        rolling update or a change of the network. Power, changes of a VM, new VMs,
        removals, clones, renaming, snapshots, rollbacks, backups, migrations and
        images are calls that need no playbook.
      - pools - New role for disks outside Ceph. ``storage_pools`` declares pools
        on a node's own disks (thin LVM), on NFS, and on a SAN (iSCSI or Fibre Channel),
        and ``vm_disks[].pool`` names them like a pool of Ceph. A variable ``storage_pools``
        of another role is ignored, with a warning.
      minor_changes:
      - An overlay can extend to switches and other clusters with EVPN (``evpn`` in
        ``network_overlays``, and ``network_evpn``).
      - Drains, rolling reboots and rolling updates go on while others start, stop,
        create, remove, rename or migrate VMs.
      - Prometheus no longer asks remote nodes about Pacemaker. Each of them fetched
        the whole CIB from a member for that.
      - The copies in a mirrored pool are compared every ``verify_days``. The status,
        the console and the alerts name each VM that lacks two equal ones.
      - The playbook ``vm/import`` and the module ``appliance_info`` read a ``.vmx``
        with its disks, also if they are split.
      - The playbook ``xcp`` gives a pool of XCP-ng 8.3 a shared storage repository
        from its own disks, with Ceph in a storage VM on each host. It has only met
        a stand-in of XAPI. For it, ``requirements.txt`` has ``XenAPI`` and ``pycdlib``.
      - The playbooks ``vm/list_vmware`` and ``vm/import_vmware`` list and import
        many VMs of vCenter or ESXi, as do the console and ``cairn vmware``. The VMs
        start while their disks are copied, and ``virt-v2v-in-place`` can give Linux
        guests virtio. The nodes get the package ``python3-pyvmomi``.
      - 'Whatever changes a VM or holds it still claims it first: migrations, snapshots,
        schedules, backups, mirroring, exports, clones, rollbacks, renames, restores,
        disk moves and power. The second one waits and says for what; timers are postponed.
        A power-off never waits.'
      - '``outdated_info`` returns Ceph''s major release before and after an update,
        with ``ceph: true``.'
      - '``site.yml -e preflight_all_roles=true`` runs all roles, also those in which
        it would find no work. The console and AWX offer the same switch.'
      - '``vm/move_to_cluster.yml`` moves a running VM with its disks to another cluster,
        from any kind of pool to any other. Its two halves, ``vm/send.yml`` and ``vm/receive.yml``,
        are tasks of the console, too. The clusters need no logins at each other.
        A manager that shows both clusters does all of it, from the VM''s page, ``cairn
        cluster move`` or ``/api/v1/moves``.'
      - '``vm/snapshot.yml``, ``vm/remove_snapshot.yml``, ``vm/rollback.yml`` and
        ``vm/export.yml`` no longer take the cluster''s lock.'
      - balance_info - With ``pools``, it also plans to move the copies of VMs in
        a mirrored pool. ``playbooks/balance.yml`` does that unless you pass ``move_copies=false``.
      - bridge - With ``only_unused``, ``state=absent`` refuses a link with addresses
        or routes, and keeps one that the module did not create.
      - bridge - ``vxlan.evpn`` leaves the entries alone that a routing daemon adds
        to the flood list.
      - ha - After a loss of power, VMs start elsewhere sooner, and the disks of other
        VMs wait about half as long. The lookout asks the BMC early.
      - ha - The guard and the lookout no longer write to Ceph's audit log while nothing
        happens.
      - ha - ``ha_start_timeout`` gives slow nodes more than 120 s to start a VM,
        also as the target of a live migration.
      - health_info - The status, the verification, the usage report and the console
        show the pools outside Ceph, and report one that is silent or full.
      - lab - The VMs of ``make demo`` have the CPU model Nehalem, which libvirt checks
        as it does with KVM. Those of a running demo get it at their next start.
      - lab - With ``LAB_DRIVER=uml``, nodes run Debian's User Mode Linux, and have
        LVM, VLANs, bonds and AppArmor on any machine.
      - lab - ``make test`` takes less than half as long. Its other checks are in
        ``make test-wide``, and ``make test-changed`` selects the suites for a change.
      - libvirt - With ``libvirt_guests=false``, a cluster only serves storage. VMs
        are refused, and the console offers nothing for them.
      - libvirt, ovn - The rules stay loaded when ``cairn-protection.service`` or
        ``cairn-ovn-tunnels.service`` is stopped. Restart these units instead of reloading
        them.
      - manager - A VM's page lists its detached disks, and attaches one again.
      - manager - A change of VMs reads only the nodes and the VMs that it concerns,
        and proposals share what they don't change. Before, each proposal read the
        whole inventory, and kept a copy of it.
      - manager - An image or CD that you remove goes to the trash, unless clones
        or drives need it.
      - manager - Console, API and ``cairn vm rename`` rename a VM in the inventory
        and in the cluster, as one change that can be reverted.
      - manager - Forms show what is left of a quota, and so do ``cairn quotas`` and
        ``GET /api/v1/quotas``.
      - manager - Mirrored VMs are listed in both clusters, also in one whose inventory
        lacks them, with the age of their copy. Their pages have buttons to give them
        away and take them over.
      - manager - Names, monitoring and the list of backups are updated by one run
        after many changes, and no longer by each change's own.
      - manager - The console has the whole handbook with its index, the reference
        pages and the changelog, under Maintenance.
      - manager - The console's **Tasks**, a VM's page, ``GET /tasks`` and ``cairn
        tasks`` show what runs, what waits and for what, and what has ended, also
        work that the manager has not started. What waits can be cancelled, also by
        a tenant.
      - manager - The page Storage and ``cairn trash`` show the trash, detached disks
        and unused images, with Restore and Delete. A detached disk no longer counts
        under its VM.
      - migration - ``cancel_on_exit`` needs no lock. With it, the module waits for
        a VM that is on its way to another node.
      - monitoring - The alert ``DiskSilent`` names a disk that hangs, is offline,
        or fails the commands of ``smartctl``. The other disks are still checked.
      - monitoring - ``monitoring_console_url`` says where people reach the console,
        for example behind a proxy. Messages of ntfy link to the handbook, too. A
        webhook's ``externalURL`` is the console's address, instead of Alertmanager's,
        which nobody could reach.
      - network - ``network_absent`` removes bridges, bonds, VLANs and overlays from
        the nodes, unless they are in use or were taken over. The manager sets it
        when you remove one. Links that are only left out of the inventory stay, as
        before.
      - node_info - Add the option ``only_vms``.
      - node_info - Returns ``rules``, ``sysctl_unapplied`` and ``ovn_switch``.
      - node_info - The option ``pool_devices`` describes the disks of local and mirrored
        pools. Preflight checks them before the first change.
      - node_info - ``vm_relocations`` has the VMs that are moving from or to another
        cluster.
      - node_info - ``vm_sizes`` and a domain's ``next_size`` have the CPUs and memory
        with which VMs start next.
      - playbooks/bootstrap.yml proposes a mirrored pool without Ceph for volumes
        of RAID controllers, and for two servers with a witness. With ``confirm=true``
        it still installs Ceph, unless you pass ``storage=mirrored``.
      - playbooks/vm/choose_copy.yml shows both copies of a VM after a split brain
        or the loss of the current one, and keeps the one that you choose.
      - playbooks/vm/migrate.yml - It no longer takes the cluster's lock, so ``cluster_lock``
        makes no difference. It only waits for, reports and cancels its own VMs. Ctrl-C
        cancels migrations once ``site.yml`` has brought this release to the nodes.
      - playbooks/vm/pair.yml gives running VMs in a mirrored pool another second
        node, or moves all copies off a node.
      - preflight - ``preflight_quotas`` limits the VMs, CPUs, memory and disk space
        per pool of a tenant or a group. It holds for the console, a push and the
        playbooks. Only growth is refused, never what exists.
      - rbd_image - With ``requires``, an image is only created on a node that has
        another one.
      - rbd_trash, rbd_trash_info - New modules list the trash and detached disks,
        move an unused image to the trash, restore one, or delete it by its ID. The
        playbooks ``trash``, ``move_to_trash``, ``restore_from_trash`` and ``delete_from_trash``
        use them.
      - role vm - Its steps for disks and seeds are one task, and so are those of
        a removal.
      - settle - The options ``vms`` and ``nodes`` limit what it waits for and reports.
        It shows what a migration waits for.
      - vm - Each VM's resource has a copy of the template ``cairn-vm`` instead of
        a reference, which Pacemaker reads faster. The next run of ``site.yml`` changes
        all resources without restarting a VM. A new ``ha_start_timeout`` now also
        needs the role ``vm``.
      - vm - Many highly available VMs are handed to Pacemaker, and started, in waves,
        with a pause for its daemons after each.
      - vm - The option ``disks_on`` keeps a VM on the node that has its local disks.
        A live migration or a drain takes these disks along.
      - vm, domain - Hardware 3 is hardware 2 with a socket for each vCPU. The role
        gives it to new VMs while a node has Debian 12. Other VMs keep theirs. Desktop
        editions of Windows use only two sockets, so ``site.yml`` and the import warn
        of a new Windows with more vCPUs.
      - vm, domain - New domains can't sleep or hibernate.
      - vm_power - ``step_since`` makes a request a step of a longer operation.
      release_summary: Disks can now also be on a node's own drives, on NFS or a SAN,
        or mirrored by DRBD, and a cluster can do without Ceph. VMs move between pools
        and clusters while they run, and can be imported from VMware. The manager
        has tenants with quotas, a trash, and one console for several clusters.
      security_fixes:
      - On Debian's Ceph, the holder of any Ceph key can become the administrator
        (CVE-2025-30156). Give the keys of ``services_clients`` only to machines that
        you trust like a node; ``docs/handbook/security.md`` has the details. This
        release doesn't fix Ceph.
      - '``support.yml`` also hides Ceph''s keys of the type ``aes256k``.'
      - libvirt, ovn - The rules of security groups, overlays and tunnels return at
        once after ``nft flush ruleset``, a change by hand, or a stop of ``nftables.service``.
        If they are missing or altered, ``status.yml`` says so, ``verify.yml`` fails,
        and ``site.yml`` loads them.
      - manager - A tenant could read the settings of any VM, and the names of other
        VMs in refusals, differences and their own settings. Each address is now closed
        to tenants unless it is listed.
      - manager - A tenant whose new VM had the name of somebody else's removed one
        saw that VM's history.
      - manager - An operator could stop, pause or power off the manager and storage
        VMs. That now needs the role ``change``.
      - manager - Revoking a token now also ends the tokens that were created with
        it.
      - manager - The login and the query of a URL, such as that of an image, were
        shown to viewers and tenants. If such users exist, change these passwords
        and tokens.
      - manager - The open form of a user gave back rights and SSH keys that somebody
        else had taken away meanwhile.
      - rbd_image, image_file - Errors no longer show the login or the query of a
        source's URL.
    fragments:
    - 1.2.0.yml
    - all-roles.yml
    - awx-and-ceph.yml
    - changes.yml
    - claims.yml
    - disks-and-schedules.yml
    - evpn.yml
    - failover.yml
    - field.yml
    - handbook-links.yml
    - image-urls.yml
    - import-image.yml
    - kvm.yml
    - lab.yml
    - large-inventories.yml
    - many-vms.yml
    - moves.yml
    - other-cluster.yml
    - pairs.yml
    - pools-at-run-time.yml
    - pools.yml
    - quotas.yml
    - remote-nodes.yml
    - required-image.yml
    - room.yml
    - rules.yml
    - several-clusters.yml
    - simulated-loss.yml
    - slow-nodes.yml
    - task-list.yml
    - tasks-side-by-side.yml
    - tenants.yml
    - trash.yml
    - upgrade-reboot.yml
    - vmware.yml
    - watchdog-timeout.yml
    - without-ceph.yml
    - xcp.yml
    modules:
    - description: Pass the tickets of a move between two inventories
      name: cluster_move
      namespace: ''
    - description: Create, renew or replace the certificate authority of etcd
      name: etcd_authority
      namespace: ''
    - description: Give a node its certificate for etcd
      name: etcd_certificate
      namespace: ''
    - description: Make a node a member of etcd, or remove members
      name: etcd_member
      namespace: ''
    - description: Create and grow pools of thin LVM on a node's disks
      name: local_pool
      namespace: ''
    - description: Create and grow a node's part of mirrored pools
      name: mirrored_pool
      namespace: ''
    - description: Mount NFS shares as pools for the disks of VMs
      name: nfs_pool
      namespace: ''
    - description: Move unused RBD images to the trash, restore them, or delete them
        for good
      name: rbd_trash
      namespace: ''
    - description: List the RBD images in the trash, and those that no VM has
      name: rbd_trash_info
      namespace: ''
    - description: Connect a node to the LUNs of its SAN pools
      name: san_access
      namespace: ''
    - description: Create and grow pools of shared LVM on a SAN
      name: san_pool
      namespace: ''
    - description: Return what the storage outside Ceph lacks, as far as it concerns
        this node
      name: storage_info
      namespace: ''
    - description: Move the second copy of VMs in a mirrored pool to another node
      name: vm_copies
      namespace: ''
    - description: Describe this node's copy of a VM in a mirrored pool, or make it
        the one that counts
      name: vm_copy_choice
      namespace: ''
    - description: Migrate virtual machines, and wait until they have moved
      name: vm_migration
      namespace: ''
    - description: Choose the two nodes for the disks of new VMs in a mirrored pool
      name: vm_pair
      namespace: ''
    - description: Take the target's next step in moving a VM from another cluster
      name: vm_receive
      namespace: ''
    - description: Take the source's next step in moving a VM to another cluster
      name: vm_send
      namespace: ''
    - description: Make the calls that establish VMs, on behalf of a run or a task
      name: vm_steps
      namespace: ''
    - description: Create Debian VMs on the local storage of hosts of XCP\-ng
      name: xapi_cloud_vm
      namespace: ''
    - description: Take disk controllers away from hosts of XCP\-ng
      name: xapi_passthrough
      namespace: ''
    - description: Make an NFS share a storage repository of all hosts of XCP\-ng
      name: xapi_sr
      namespace: ''
    - description: Propose storage VMs for a pool of XCP\-ng, and write their inventory
      name: xcp_proposal
      namespace: ''
    plugins:
      filter:
      - description: Format the trash and detached images as a text table
        name: trash_table
        namespace: null
      - description: The calls of one stage of the role vm
        name: vm_steps
        namespace: null
    release_date: '2027-01-08'
