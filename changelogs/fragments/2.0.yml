---
release_summary: |
  The defaults no longer lose data or trust the guests, a prediction says what happens, and interrupted work is finished. Failover no longer slows down
  with the number of VMs. New are a firewall, an audit log, tags, single files from backups, and VMs that are declared with only a token.

  To upgrade from 1.2.0, while the VMs keep running:

  1. With the old release, finish any rollback, restore, renaming or disk move that was interrupted.
  2. Run ``pip install -r requirements.txt``, and go through the porting guide below. In particular, list the other machines that use the nodes' ports in
     ``network_firewall``, and delete constraints of your own on ``vm-NAME``.
  3. Run ``site.yml --check --diff``, which names what it no longer accepts, then ``site.yml`` on all nodes. There is no way back to 1.x.
  4. Run ``awx.yml`` again if you use AWX, and update ``cairn`` on your own machines.
  5. Back up the VMs that have a TPM and are not highly available.
security_fixes:
  - >-
    No guest can take the IP or MAC address of a node, a BMC, a storage server or the manager any more. Before, root in any VM could draw their traffic to
    itself. site.yml adds the rules without a restart of a VM. Routers and firewalls in VMs keep working.
  - >-
    Overlays and isolated networks only take tunnels from the nodes, also in a cluster with one network.
  - >-
    A security group that protects a VM outside the inventory can't be renamed or removed. That VM was cut off, or left wide open.
  - >-
    ceph - The traffic of the OSDs is encrypted by default wherever guests can share Ceph's network, as they do with one network. ``site.yml`` changes a
    running cluster over without a restart. With ``ceph_external``, a running VM changes over at its next migration.
  - >-
    ha - The password of a BMC with Redfish went to any certificate. ``site.yml`` now pins the certificate at its first run on all nodes, and prints its
    fingerprint. After a change of the certificate, the status shows the command that accepts it, ``site.yml -e bmc_fingerprint=...``.
  - >-
    manager - A namesake in the directory could log in as the user of a program.
  - >-
    manager - A tenant can set ``vm_from`` to another VM only for a new VM, which gets the networks and security groups of its original. A copy that was
    proposed before these changed is refused.
  - >-
    manager - A namesake at the OpenID provider is no longer a declared user who has a password or tokens.
  - >-
    manager - A tenant's copy of a VM has the networks and security groups of its original, instead of those of the group.
  - >-
    manager - A tenant whose VM has the name of somebody else's removed VM can no longer restore that VM's backups.
breaking_changes:
  - >-
    Before you upgrade, finish a rollback, restore, renaming or disk move that was interrupted, by running it again with the old release.
  - >-
    A disk with the cache mode ``writeback`` no longer moves out of Ceph while its VM runs, because it could lose writes there. Stop the VM for the move, or
    give the disk ``cache: none`` and restart the VM first. In a cluster with ``storage_pools``, new disks in Ceph get ``none``.
  - >-
    Before the upgrade, list in ``network_firewall`` the other machines that use our ports: ``exporters`` for a Prometheus beside the manager's, ``ups`` and
    ``time`` for clients of the nodes' NUT and chrony, and ``ceph`` for clients of Ceph. Those of ``services_clients`` and ``ceph_keys`` need no entry if
    the storage network has no guests. libvirt only answers the nodes, so connect by ``qemu+ssh://``. site.yml names the machines that are connected and
    lose access.
  - >-
    If guests share the storage network, ``network_firewall.ceph`` also needs the clients of an adopted Ceph, and the nodes of a second cluster that
    ``mirror_sites`` doesn't list. With pools or backups on NFS, rpcbind only answers the nodes, those servers, and ``network_firewall.rpcbind``.
  - >-
    If a VM of the cluster is the server of an NFS or SAN pool or of backups on NFS, or bridges the nodes' own traffic, list it in ``network_trusted_vms``.
    site.yml asks for that if the VM has the server's name or address.
  - >-
    If guests share the storage network, no node can be added while another one is left out of the inventory. Bring that back, or remove it, first.
  - >-
    The service ``cairn-ovn-tunnels`` and the table ``cairn_ovn`` are gone. ``cairn-protection`` and ``cairn_firewall`` do their work.
  - >-
    ceph - Where Ceph's traffic is encrypted, the OSDs stop listening for protocol 1 when they next start. If you use the kernel's client yourself, map its
    images again, and mount CephFS with ``ms_mode=secure``, before the next reboot. For clients older than Linux 5.11, or with ``ms_mode=crc``, first set
    ``ceph_config: {global: {ms_service_mode: null, ms_bind_msgr1: null, rbd_default_map_options: null}}``. ``ceph_traffic_encrypted: false`` keeps
    everything as it was.
  - >-
    remove_osd.yml, replace_disk.yml, remove_node.yml - The data on the old disk is overwritten with zeros, which takes hours on a hard disk. To keep it,
    pass ``-e wipe=false``, or ``-e erase=false`` to ``replace_disk.yml``.
  - >-
    services, ceph - A client that is deleted from ``services_clients`` or ``ceph_keys`` loses its key; its data stays. The first run also revokes the keys
    ``client.served.*`` of clients that you deleted earlier, so declare those again that are still in use. Users of S3 and entries of ``ceph_keys`` that you
    deleted earlier can't be told from those made by hand; list them once with ``state: absent``.
  - >-
    The SSH keys of the manager and the storage VMs follow their ``vm_ssh_keys``, or else ``base_ssh_keys``, and a key that leaves the inventory leaves
    them. The first run names their other keys; remove those of people who have left.
  - >-
    ha - Run ``site.yml`` on all nodes of a started cluster, without ``--limit`` and outside of maintenance mode, before any other playbook that changes a
    VM. It takes the VMs from Pacemaker without a restart. If it is interrupted, run it again at once. There is no way back to 1.x.
  - >-
    ha - ``crm_mon`` shows no VMs; use ``cairn vm list`` on any node. ``crm_resource`` no longer knows ``vm-NAME``. For ``--restart``, use ``cairn vm
    restart NAME``; for ``--move``, ``cairn vm migrate NAME --to NODE``; for ``--cleanup``, ``cairn vm start NAME``; and for ``--ban``, the variable
    ``vm_nodes``. ``--clear`` is needless, because a migration leaves no constraint. ``crm_standby``, maintenance mode and ``stonith_admin`` stay.
  - >-
    ha - ``site.yml`` refuses to run while a constraint, tag or group of your own refers to ``vm-NAME``, also one that ``crm_resource --move`` or ``--ban``
    has left. It names each. Delete them, and use ``vm_nodes`` or ``vm_prefer`` for a location, ``vm_apart`` or ``vm_together`` for a colocation, and
    ``vm_start_after`` for an order.
  - >-
    ha - After ``crm_standby`` and during a shutdown, ``vms-NODE`` is ``FAILED (blocked)`` until the VMs have left. If monitoring of your own reads
    ``crm_mon``, let it ignore that, and read the VMs from ``cairn vm list --json``.
  - >-
    ha - The nodes wake each other's ``cairn-migrate`` on UDP 5414. Open that port in firewalls of your own, or else starts take up to a second longer.
  - >-
    ha_info - ``ha`` no longer has ``held`` and ``notes``, because no VM is held or banned. ``off`` says why a VM doesn't run. ``resources`` still lists
    each VM as ``vm-NAME``, unless ``vms_known`` is false.
  - >-
    The column ``PACEMAKER`` of ``status.yml`` is now ``CLUSTER``. Change scripts that look for it.
  - >-
    ha - If the certificates of your BMCs are renewed regularly, set ``verify: true`` in ``ha_bmc``, and have the nodes trust their authority. Otherwise,
    each new certificate has to be accepted before the BMC can fence again.
  - >-
    ha - With ``ha_storage_fencing: alone``, VMs start elsewhere as soon as Ceph has locked their node out, while its BMC switches it off. If the node must
    be off first, as for VMs on a macvtap, set ``ha_storage_fencing: with``.
  - >-
    node_info - It only logs in to Redfish with ``bmc.fingerprint`` or ``bmc.verify``. Pass the ``ha.bmc.certificate`` that it returns without them.
  - >-
    vm - If lines of ``vm_disks`` without a name could mean other disks after an edit, or a new one would get a detached disk, the run refuses, and prints
    the list with names. Paste it into the inventory. The same holds for several lines of ``vm_nics`` in one network.
  - >-
    vm - A lost disk, TPM or set of UEFI variables is no longer created again. Its VM is left alone and named. Restore it, or ask for an empty one with
    ``site.yml -e empty_disks=web1.disk1``.
  - >-
    vm - An address that a VM outside the inventory still has is refused for others. The first ``site.yml`` notes the addresses and disks of all declared
    VMs, and restarts none for that.
  - >-
    storage_vm - A disk that ``ceph_osd_devices`` no longer matches stays in its storage VM, so that its OSD survives the next start. To take it out, follow
    "Remove a disk" on the handbook's page about storage VMs. A storage VM that still has disks can't be removed.
  - >-
    vm - A new VM no longer gets the disks that have its name, such as those of a removed VM; the run is refused. To bring a removed VM back, or to use
    disks that you have made yourself, set ``vm_reuse_disks: true`` for it. Reverting a removal in the manager adds that line.
  - >-
    backup - A VM's first backup after the upgrade finds out which of the older ones are of the same disks. Only these are shown as its own, and expire. The
    others are kept, among them those from before a disk was moved. ``cairn-backup forget`` lists them, and each can be restored by its ID.
  - >-
    backup - VMs that the cluster has and the inventory doesn't are backed up by the default rules, and count among those without a backup. To leave one
    out, declare it with ``vm_backup: never``.
  - >-
    vm - A clone or a restored copy of a VM without ``vm_image`` starts with its network cables unplugged, because it has the addresses and the name of its
    original. Set ``link: true`` in its ``vm_nics`` to connect it. Existing copies stay connected; give them ``link: true``, or delete their ``vm_from``, so
    that they stay so if they are defined again.
  - >-
    vm - A live move is refused if it would fill a thin pool with over 256 GiB of zeros, as for a large, mostly empty disk that goes to a local pool. Stop
    the VM for the move. For a disk that leaves a local, SAN or mirrored pool for Ceph or NFS, a restart or a migration after the upgrade is enough.
  - >-
    pools - A local pool takes no snapshots once 75 % of its metadata is in use, because a full one stops all its VMs. The status reports that. New pools
    keep room for the metadata to grow. For an older one, delete snapshots, or add a device and run ``site.yml``.
  - >-
    pools - A new device, node or pair of a mirrored pool whose sector size differs from that of the others is refused. Such a pair kept losing a copy.
    ``site.yml`` names the nodes that differ already; move their copies with ``vm/pair.yml``.
  - >-
    manager - A change that is cancelled or refused before its first step is withdrawn from the inventory by a commit of its own. Its state is ``withdrawn``
    instead of ``failed``, and it needs no revert; ``cairn changes apply`` repeats it. Update ``cairn`` and the Python client with the manager, because
    older ones don't know this state. Changes that were cancelled before the upgrade stay; apply or revert them.
  - >-
    Restoring, cloning, importing, renaming or promoting a VM, or moving it to another cluster, no longer changes or starts other VMs. Run ``site.yml`` to
    establish the whole inventory.
  - >-
    manager - A change that a program applies while it is still ``checking`` is refused if it would restart a VM, start or stop one without setting
    ``vm_power``, or do anything else that its edits don't say. Wait until it is ``ready``, or apply it again.
  - >-
    manager - A tenant may set ``link`` in the ``vm_nics`` of their own VM, and so plug in the cable of a copy without cloud-init. To keep a tenant's VM off
    a network, detach the card or give it a security group.
  - >-
    manager - The directory no longer logs in a declared user who has ``tokens`` or ``oidc_subject``. If a person of the directory has ``tokens`` in
    ``manager_users``, move these to a user with another name before you upgrade.
  - >-
    manager - A user in ``manager_users`` who has a password, tokens or ``ssh_keys`` needs ``oidc_subject`` to log in at the OpenID provider, and with
    ``manager_ldap`` each declared user does. A refused login shows the value to set; the password keeps working.
  - >-
    manager - A new VM with ``vm_from`` and without ``vm_nics``, by the API or ``cairn vm add``, gets the interfaces of its original. Give ``vm_nics`` for
    others.
  - >-
    AWX - Jobs check the host keys of the nodes, the manager and the storage VMs. Run ``awx.yml`` again, which pins them, and give your own job templates
    the new credential ``Host keys``. Until then, jobs refuse to run, unless the inventory sets ``ansible_host_key_checking`` for these hosts.
  - >-
    AWX - Jobs read the inventory's files, so that each variable has the same value as with ``ansible-playbook`` and in the console. Move hosts and
    variables that you have added in AWX's web interface to these files.
  - >-
    import.yml - The controller needs the Python packages ``xxhash`` and ``zstandard`` to read an XVA file of its own. Install ``requirements.txt`` again.
major_changes:
  - >-
    ha - Pacemaker has one resource for each node, ``vms-NODE``, instead of one for each VM, so its work no longer grows with the VMs. One run can add or
    remove any number of them, and a growing cluster needs no rolling reboot.
  - >-
    The nodes and the manager have a firewall. Each of our ports only answers those who need it, and other ports stay as they are.
    ``network_firewall.admin`` narrows SSH and the console to your networks, and a change that locks you out is rolled back.
  - >-
    A VM has an identity, by which its backups, its kept disks and the trash go. A rename, a restore over it, its return from a backup, the trash or the
    second cluster, and a move to another cluster keep it. A new VM with an old name, a clone and a restored copy get their own. The first run of
    ``site.yml`` gives existing VMs theirs, without a restart.
  - >-
    Work on a VM that is interrupted is named in the status, and the nodes finish or undo it within a minute: snapshots, backups, disk moves, renamings,
    clones, imports, removals and the trash. A half rollback or restore keeps the VM off until you repeat it.
  - >-
    manager - What a prediction says is what happens. It names each VM that starts, stops or restarts, each disk that is reused or detached, the backups and
    snapshots that will expire, and the rules that open. If the plan at Apply would do more to a VM, nothing happens, and you see the new prediction. A push
    is predicted, too.
  - >-
    manager - A change touches only what it names. One of a network, a security group or a user starts and stops no VM, and doesn't fail because one is off.
    A restore doesn't wait for it.
  - >-
    manager - An audit log has one line for each login, refusal, change, push, task, console and shell. Administrators search and export it under Setup,
    with ``cairn audit``, or at ``/api/v1/audit``. It takes over the record of shells, and replaces the access log in the journal.
  - >-
    The module ``wanted``, ``cairn apply FILE``, and ``PUT`` and ``DELETE`` in the API declare VMs, networks and security groups through the manager, with
    only a token. They can be repeated, or only predict. See "Automate it" in the handbook.
minor_changes:
  - >-
    vm - ``vm_tags`` and ``vm_notes`` describe a VM, and imports carry them over. ``vm_protected`` refuses its removal, a rollback, and a restore over it.
  - >-
    Lists, search, bulk actions and ``cairn`` (``--tag``, ``--group``) go by tags and groups. Groups are managed in the console, the API and ``cairn
    group``. In the inventory plugin, each tag is a group, such as ``tag_prod``.
  - >-
    ``vm/make_image.yml`` makes an image of a VM or of its snapshot, which ``vm_image`` can name at once. ``vm/flatten.yml`` makes clones independent;
    removing a VM with its disks does that for its clones.
  - >-
    vm_snapshot - With ``memory``, or ``with_memory`` in ``vm/snapshot.yml``, a snapshot has the guest's memory, and the guest goes on from there after a
    rollback.
  - >-
    ``empty_trash.yml``, ``cairn trash empty`` and the page Storage empty the trash: by VM, by age, or as a whole. With ``libvirt_trash_days``, the nodes do
    that by themselves.
  - >-
    manager - The console and ``cairn backup`` browse a backup, also with LVM inside, and download a file or folder. They list and delete the backups of
    removed VMs, and the files of an export can be downloaded.
  - >-
    ha - With ``threshold`` in ``ha_balance``, the cluster balances itself whenever an imbalance has lasted for ``hold_minutes``. ``vm_balance: false``
    leaves a VM out.
  - >-
    ha - A live migration aims at a pause of 20 ms instead of 300, and only allows a longer one for a guest that needs it.
  - >-
    ``site.yml --check`` names the VMs that would start, stop or restart, the disks that they would get or lose, the backups and snapshots that would
    expire, and the firewall rules that would change.
  - >-
    manager - Isolated networks, routers, balancers, security groups, and VMs with Secure Boot or PCI devices are changed in seconds, without a run of
    ``site.yml``.
  - >-
    manager - Setup has pages for backups, the receivers of alerts, pools and quotas. New secrets are written encrypted if the manager has
    ``manager_vault_password``.
  - >-
    manager - ``manager_require_factor`` requires a second factor of all people, also of those from LDAP and OpenID. They set it up at their next login.
  - >-
    base - With ``base_syslog``, the nodes and the manager send their journals, with the audit log, to a syslog server over TLS.
  - >-
    AWX - After a change in the console or a push to the manager, jobs fetch the manager's inventory themselves.
  - >-
    pools - An array with an iSCSI target for each port gets all its paths; write such portals as ``ADDRESS/TARGET``.
  - >-
    pools - A snapshot of a large disk on NFS no longer stops its VM for minutes. For an older disk, this takes effect when its VM next starts or migrates,
    or, with
    ``vm_node`` or ``vm_ha: false``, at the first start after a change of its disks.
  - >-
    pools - A mirrored disk catches up five times as fast. ``copy_timeout`` of ``vm/pair.yml`` only counts while nothing is copied.
  - >-
    etcd - The members compare their data at each start and every hour. The first ``site.yml`` restarts them, one after another.
  - >-
    base - The nodes get ``python3-libnbd``, ``python3-xxhash`` and ``python3-zstandard``, and with ``backup_repository`` libguestfs. The controller no
    longer needs ``XenAPI``.
  - >-
    selftest.yml - With ``-e share=report.md``, it writes a short page with hardware, versions, results and the time of the failover, and without names,
    addresses or secrets.
  - >-
    ``make demo-console`` shows the console with a simulated cluster. The handbook has the page "Coming from Proxmox or VMware".
  - >-
    The reference lists only the modules and filters for your own playbooks. All others are internal, and may change or disappear in any release.
removed_features:
  - >-
    The deprecated ``_info`` modules are gone. For ``ceph_mgr_info`` and ``ceph_mon_info``, use ``ceph_info``; for ``ceph_osd_info``, ``ceph_osd_map_info``
    and ``ceph_osd_daemon_info``; for ``migration_info``, ``ha_info``; for ``vm_info``, ``domain_info`` and ``ha_info``. For ``ceph_config_info``,
    ``ceph_flag_info``, ``ceph_pool_info``, ``cib_info``, ``cloud_init_seed_info``, ``config_file_info``, ``image_file_info`` and ``libvirt_secret_info``,
    run the module without ``_info`` in check mode.
  - >-
    The playbook ``migrate.yml`` is gone; run ``vm/migrate.yml``.
  - >-
    The playbook ``ask.yml`` is gone, and ``steps/ask.yml`` no longer creates the groups ``answering``, ``speakers`` and ``with_storage_vm``. Run your own
    plays on ``nodes``.
  - >-
    ``-e leave_domains`` is no longer understood, also by the manager's API; pass ``leave_vms``. The lookup ``renamed``, which read both, is gone; use the
    variable itself.
  - >-
    domain, vm - They no longer warn of defaults that differ from those of 0.1. Delete ``warn_of_defaults`` from your tasks.
  - >-
    The internal filters ``cluster_problems``, ``disk_replacement``, ``ending``, ``upgrade_order`` and ``waiting_updates`` are gone. Run ``status.yml`` or
    ``verify.yml``, and ``replace_disk.yml`` or ``upgrade.yml`` with ``--check``.
  - >-
    manager - ``Client.power`` needs a manager of 1.1.0 or later. Upgrade the manager before its clients.
  - >-
    The modules that were only steps of the playbooks are gone or internal. Run the playbook instead: ``wake.yml`` for ``awake_node``; ``benchmark.yml`` for
    ``benchmark_probe``; ``remove_node.yml`` or ``destroy.yml`` for ``ceph_host`` and ``ceph_purge``; ``upgrade.yml`` for ``ceph_release`` and
    ``debian_release``; ``site.yml`` for ``ceph_external_pool`` and ``installation``; ``vm/promote.yml`` and ``vm/demote.yml`` for ``mirrored_vm``;
    ``vm/import.yml`` for ``rbd_import``; ``vm/restore.yml`` for ``restored_vm``; ``bootstrap.yml`` for ``first_login``, ``proposal``, ``recovery``,
    ``server_info`` and ``site_run``. Instead of the module ``preflight``, use the role.
bugfixes:
  - >-
    vm - The TPM of a VM with ``vm_node`` or ``vm_ha: false``, or in a cluster without Pacemaker, was in no snapshot, backup or clone, and was lost with its
    node. ``site.yml`` now saves it to the cluster, without a restart. Back these VMs up again afterwards.
  - >-
    vm - Deleting a line from the middle of ``vm_disks`` grew the unwanted disk and unplugged the wanted one. If Ceph or etcd didn't answer when a run
    began, it took existing disks for new ones.
  - >-
    vm - A guest stayed paused, or lost its later writes, if a node was lost while it switched to a moved disk. A live move now also checks the room in the
    new pool, skips the empty parts, and ends if the disk is busy.
  - >-
    vm - A VM that is half rolled back is not started, also not by a renaming, and starts again once the rollback is repeated. A node that lacks one of a
    VM's pools refuses to rename it.
  - >-
    vm - A new VM with the name of a removed one no longer gets that VM's TPM or its disks from the trash, and neither shows nor expires its backups. A
    renamed VM keeps its backups, and doesn't repeat cloud-init's first boot after a restore.
  - >-
    vm - A VM that has lost some of its volumes can be restored, is named in the console, and no longer fails the run for all others. One whose disks are
    still being copied from a backup is not stopped for a removal that is then refused.
  - >-
    vm, domain, vm_disk - Without ``ceph_secret_uuid``, a VM with a new disk in Ceph could not start. A new VM in a mirrored pool failed on a node with an
    ``ansible_python_interpreter`` of your own.
  - >-
    backup - Wrong settings, such as another ``backup_password``, stopped all backups; they are now tried first. A change of ``backup_repository`` is
    refused while a VM is still fetching its disks, which lost the rest of them.
  - >-
    vm_backup - A backup of several VMs waits for all, and doesn't fail because one is removed meanwhile. Check mode doesn't fail because an earlier backup
    has.
  - >-
    ha - A node that paused during a failover shut down the VMs that it had just started. A failed start kept a VM from starting or failing over for ten
    minutes, and could be reported as done; the status now has QEMU's reason.
  - >-
    ha - A VM is restarted if QEMU stops it with an internal error, or if its NFS server has dropped its locks. That includes VMs of one node, which are
    also resumed after an I/O error, and storage VMs from the next reboot of their node on.
  - >-
    ha - A migration failed with "no quorum" while Pacemaker elected its DC, which the end of a drain could cause.
  - >-
    ha - A slow BMC delays a failover no more than a dead one. Where only the BMC makes a node harmless, it is always told to switch off, because its report
    can be wrong. A node whose power-off takes longer than ``ha_bmc.timeout`` is switched on again, and a rejected password no longer locks the BMC's
    account.
  - >-
    pci_device - After a renumbering of the PCI buses, a node could take away its own system disk or network card at boot. ``site.yml`` updates existing
    reservations. Devices with reserved memory (RMRR), groups behind a bridge that blocks VFIO, and a firmware without IOMMU are refused before anything
    changes.
  - >-
    pools - A device with another sector size than the rest of its pool is refused before it is erased. A SAS disk that is not ready counts as one that
    doesn't answer, and an NVMe disk that is only hot doesn't count as failing.
  - >-
    preflight - While a node was drained, a new ``vm_nodes`` or strict ``vm_apart`` could shut down a VM for which only that node had a place. Such a run is
    now refused.
  - >-
    ovn - A cluster that had given a VM to another one answered for its floating address until ``site.yml`` ran.
  - >-
    ha - A node that booted after a fence could take a minute longer to join, while Corosync formed a new membership on all nodes each second.
  - >-
    preflight - The plan called a highly available VM that is off "new", and "absent" if the run would remove it.
  - >-
    preflight - It refuses a WWID that is cut off, and an address such as ``192.168.010.020``, which the resolver reads as another one. It refuses a new VM
    whose name differs from another host's only in case or has more than 63 characters between dots, or that has less than 32 MiB.
  - >-
    remove_node.yml - It started VMs that somebody had shut down.
  - >-
    A run that was killed, or a job of AWX that was cancelled, left its migrations and its drain going on. One that ended while it was connecting could keep
    the cluster's lock for good.
  - >-
    The first run failed if libvirtd ended for idleness at the moment of its reload. The files on the nodes depended on ``ansible_managed``.
  - >-
    The status, the console, the alert ``VmDown`` and ``verify.yml`` name a VM whose QEMU stands still, and no longer wait for it. "Everything runs" is only
    said if all VMs do, and a problem counts until it is over, also if it was acknowledged.
  - >-
    import - A VM from vCenter keeps its VLAN and the order of its disks, and the import says so if the boot disk is a guess. More forms of ``.vmx`` files
    and of datastores' names are read, and the console accepts an address with a user. A disk with sectors of 4096 bytes is refused.
  - >-
    network - A route target may have an IPv4 address. An FRR without BGP is reported. An isolated network can't be given the addresses of a bridge or an
    overlay.
  - >-
    trash.yml - In a cluster with Ceph, it only listed the local pools of one node. ``rbd_image_info`` reported a volume outside Ceph as missing while it
    was being rolled back or renamed.
  - >-
    manager - Create, Apply and Remove could carry out what a form had said a moment before. What you typed now outlasts a failed request, a new login and a
    second tab.
  - >-
    manager - After Ceph's monitors had lost their quorum, it could show the old state indefinitely. What it has not heard lately is now shown as unknown. A
    control character in a problem made Prometheus reject all its metrics.
  - >-
    manager - The estimate of what the loss of a node would mean follows strict ``vm_apart`` and ``vm_together``, and leaves out VMs that are being stopped.
    A node's memory for VMs no longer includes what it keeps for restic.
  - >-
    manager - The same command finishes a change that was interrupted. A removal that has failed no longer counts as done, a push counts as applied once
    ``site.yml`` has run with it, and a task isn't refused because another VM's disk is being enlarged.
  - >-
    manager - The first VM of a group can be added, an edit that names the wrong group is refused, and the order of a dictionary's keys doesn't matter. A
    tenant has the buttons to create a VM and to undo its removal, and one with a quota can be removed.
  - >-
    manager - A clone, an installed collection and AWX no longer reinstall the manager after each other, and a job of AWX keeps the first user's SSH keys.
  - >-
    cairn - ``cairn run`` has its options also with the newest typer. A filter such as ``--node`` refuses a name that doesn't exist. Each no to a question
    exits with 3.
  - >-
    The ``ssh`` commands that reach VMs in isolated networks and address pools use the user, key and arguments of the command line, and follow
    ``ansible_host_key_checking``.
  - >-
    The examples of the modules run as they are written.
