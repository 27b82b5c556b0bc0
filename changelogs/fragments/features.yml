---
major_changes:
  - bootstrap.yml - Makes a cluster with a console from the addresses of its servers, and writes its inventory. It also restores a lost manager.
  - >-
    installer - Servers without a system boot a Debian from ``make installer``, from a medium or by PXE, and ``site.yml`` copies it to
    ``installer_disks``.
  - >-
    manager - A host in the group ``manager`` gets a console, an API, a command line, and Prometheus with alerts. Every change there is a
    commit in the inventory's repository. The cluster doesn't depend on it.
  - >-
    backup - With ``backup_repository``, all VMs and the cluster's configuration are backed up each night with restic, and the backups are
    booted to test them. ``vm/restore.yml`` starts a VM from its backup at once. Single files and a whole cluster can be restored, too.
  - >-
    mirror - New role that copies VMs with ``vm_mirror`` to a second cluster, which can take them over with ``playbooks/vm/promote.yml``. A
    VM can only run in one of the two clusters.
  - vm - Snapshots of whole VMs, by hand or by schedule (``vm_snapshots``), rollbacks, clones (``vm_from``) and renaming; see ``playbooks/vm``.
  - vm - Windows and other systems can be installed from ISO images (``vm_cdroms``, ``vm_answer_files``, ``vm_os``), with Secure Boot and a TPM.
  - vm - ``vm/import.yml`` imports VMs from VMware, Proxmox VE, libvirt and disk images, and ``vm/export.yml`` writes OVA, qcow2 or raw files.
  - >-
    network - Isolated networks (``network_isolated``) span all nodes, with DHCP, routers, NAT, floating addresses, load balancers and BGP.
    They use OVN, and need Debian 13.
  - network - Security groups (``network_security_groups``) say what can reach a VM, also on bridges. ``trace.yml`` says what stops a packet.
  - >-
    ha - VMs survive an outage of the whole network, such as a switch restart. Every VM used to be killed after 4 seconds. A new service on
    the nodes, ``cairn-guard``, takes care of this.
  - ha - A cluster can survive the loss of a rack or a room (``ha_survive``), and run on two servers with a witness (``ha_witness``).
  - Nodes can be removed (``remove_node.yml``) and replaced (``replace_node.yml``), and a cluster can grow from one server while its VMs run.
  - >-
    ``playbooks/upgrade.yml`` upgrades a running cluster from Debian 12 to 13, with Ceph, Pacemaker, libvirt and QEMU, one node at a time
    and without stopping a VM.
  - >-
    services - The cluster serves block devices to Kubernetes and OpenStack, S3, and shares over CephFS and NFS (``services_clients``,
    ``services_shares``). ``playbooks/client.yml`` writes the keys and the configuration of a client.
minor_changes:
  - >-
    ``playbooks/awx.yml`` sets up AWX for a cluster: project, inventory, a job template with a survey for each of the operator's playbooks,
    a workflow that asks before it applies the inventory, and a check every night.
  - >-
    The inventory plugin ``cairn.hci.cluster`` gives other playbooks the VMs and nodes of the living cluster, in groups by state, node and
    the cluster's own inventory.
  - >-
    ``playbooks/rotate_secrets.yml`` replaces the keys of Ceph, Corosync, libvirt and live migration in a running cluster, without stopping
    a VM.
  - report.yml - New playbook that shows usage and growth by group of the inventory, and what will be full when; also as JSON.
  - benchmark.yml - New playbook that measures disks and links while VMs run, and names those that are slower than earlier or than their peers.
  - verify.yml - This new playbook compares the cluster with the inventory, and changes nothing. Run it every night.
  - >-
    status.yml - Says why a node doesn't answer, and reports full disks, certificates that expire, paused VMs, maintenance modes, and VMs
    that were moved or banned by hand. The handbook has an index by symptom.
  - cluster_stop.yml - ``-e emergency=true`` stops everything within five minutes, and the cluster starts by itself when the power is on again.
  - drain.yml - Sets ``noout`` for the node, and ``undrain.yml`` clears it, so that the node can be off for as long as the work takes.
  - vm/power.yml - Starts, stops, pauses and restarts VMs within seconds, and changes nothing else.
  - balance.yml - Evens out the nodes with few live migrations; ``ha_balance`` does it by schedule. A new VM starts where it keeps the cluster most even.
  - ha - With ``ha_sleep``, nodes without OSDs are switched off while the others can do without them.
  - >-
    ha - With ``ha_ups``, the nodes watch their UPSs. Before these are empty, VMs shut down by priority, then the cluster and the nodes. If
    only one node loses its power, the others take over its VMs.
  - >-
    ha - Timeouts and Pacemaker's limits grow with the cluster; ``ha_token_ms`` applies to three members, and each further one adds 200 ms.
    ``ha_storage_timeout`` and ``ha_remote_timeout`` allow for slow nodes.
  - ceph - With ``ceph_external``, the nodes use an existing Ceph cluster in place of their own, with rights only for their pools and addresses.
  - ceph - ``ceph_traffic_encrypted`` encrypts the traffic of the OSDs, with each other and with the VMs.
  - ceph_pool - ``erasure`` keeps the data of a pool's images erasure-coded, and ``failure_domain`` spreads it over racks or rooms.
  - site.yml - A change of ``ceph_monitors`` moves the monitors. Without it, a monitor that makes their number even is removed.
  - >-
    network, bridge - The new variable ``network_vlans`` declares VLANs of an interface, bond or bridge. So servers with one or two network
    ports can carry storage, management and VMs on the same cable.
  - >-
    network, bridge - A network card keeps its name, by its permanent MAC address, when another kernel or PCI address would change it at the
    next boot. Upgrading only writes files: no node is drained for it, and no link is touched.
  - The nodes can serve a DNS zone with the names of all VMs and nodes (``network_dns``).
  - base - ``base_ssh_keys`` may log in as root.
  - >-
    The certificate authority is renewed in its last year, together with the nodes' certificates. Live migration keeps working meanwhile.
    ``site.yml`` warns of certificates that expire within 60 days.
  - >-
    Servers of different processor generations: if the nodes differ, VMs start with the best CPU that all nodes of the same vendor have in
    common, and can move between them in both directions. Running VMs keep their CPU until their next start.
  - vm - A disk whose ``pool`` changes in the inventory moves there while the VM runs. So do the disks of a node's own VM when it joins the cluster.
  - >-
    role vm - New variables ``vm_secure_boot``, ``vm_tpm``, ``vm_hyperv``, ``vm_clock``, ``vm_usb_devices``, ``vm_pinned_cpus``,
    ``vm_numa_nodes`` and ``vm_hugepages``.
  - role vm - The variables of UEFI and the state of a TPM follow a VM to any node. Existing VMs keep their variables on their node.
  - role vm - New Linux VMs use a grown disk without a restart.
  - vm_images - Images can also have the formats VMDK, VDI, VHD and VHDX.
  - An image that was imported needs no file on the controller any more, so that any controller can run the playbooks.
  - New VMs also accept the public half of ``ansible_ssh_private_key_file``, unless ``vm_ssh_keys`` is set.
  - domain, vm - To change an existing disk or NIC, its name and the changed options are enough.
  - >-
    Your own variables may start like those of this collection, such as ``vm_name`` or ``base_url``. Only what looks like a misspelling of
    ours is refused.
  - status.yml - Says when each node was last fenced, so that a failure is still visible after the node has returned.
  - brief - A task that waits for something prints ``not yet`` instead of ``FAILED - RETRYING``.
  - A run that changes nothing takes less than half the time.
