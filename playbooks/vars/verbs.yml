---
# What an operator does: each playbook with its questions. The manager's forms and API, the command `cairn`, AWX's job templates and the
# page docs/handbook/playbooks.md are made from this file. Its fields are those of Verb and Question in manager/cairn/models/runs.py.
# With a `play`, `make docs` writes the playbook, too. That runs the `check` of plugin_utils/verbs/checks.py, and the function in module_utils/verbs/.
verbs:
  - name: power
    title: Start, stop, pause or restart VMs
    playbook: vm/power.yml
    help: Stopping is a clean shutdown; powered_off and reset are not. The next run of site.yml restores the state in vm_power, so set that, too.
    page: vms/virtual-machines
    about: vm
    done: "{vms}: {power}"
    changes: false
    questions:
      - {name: vms, title: VMs, type: vms, required: true}
      - {name: power, title: Power, type: choice, choices: [running, stopped, paused, restarted, from_cd, powered_off, reset], required: true}

  - name: migrate
    title: Move VMs to another node
    playbook: vm/migrate.yml
    help: They keep running, and lose the network for a fraction of a second.
    page: vms/migrate
    about: vm
    done: "{vms}: moved to {to}"
    questions:
      - {name: vms, title: VMs, type: vms, required: true}
      - {name: to, title: Node, type: node, help: The cluster chooses one by default., instead: another node}
      - {name: migrate_timeout, title: Timeout in seconds, type: integer, default: 3600, advanced: true}
      - &claimed
        name: cluster_lock
        title: Respect the cluster's lock
        type: bool
        default: true
        help: It makes no difference here. This only waits for other work on the same VM.
        advanced: true

  - name: cancel_migration
    title: Cancel the migration of VMs
    playbook: vm/cancel_migration.yml
    help: They keep running where they are. A drain or a balance that they belong to stops.
    page: vms/migrate
    about: vm
    done: "{vms}: migration cancelled"
    changes: false
    questions:
      - {name: vms, title: VMs, type: vms, required: true}

  - name: snapshot
    title: Take a snapshot
    playbook: vm/snapshot.yml
    play: Take snapshots of VMs
    check: snapshot
    help: All disks at one moment. The VM keeps running.
    page: vms/snapshots
    about: vm
    done: "{vms}: snapshot {snapshot}"
    button: Take snapshot
    changes: false
    questions:
      - {name: vms, title: VMs, type: vms, required: true}
      - {name: snapshot, title: Name, label: true, help: "The default is the present time, such as manual-2026-12-22-170500.", own: true}
      - {name: reason, title: Reason, help: Whoever finds the snapshot later will be grateful., own: true}
      - name: with_memory
        title: With memory
        type: bool
        default: false
        help: After a rollback, the guest goes on where it was. It is paused while its memory is saved.
        own: true
      - *claimed

  - name: snapshots
    title: List snapshots with their space
    playbook: vm/snapshots.yml
    help: Shows how much space each snapshot holds. Changes nothing.
    page: vms/snapshots
    role: look
    done: "Snapshots: listed"
    changes: false
    questions:
      - {name: vms, title: VMs, type: vms, help: All by default.}

  - name: remove_snapshot
    title: Remove a snapshot
    playbook: vm/remove_snapshot.yml
    play: Remove snapshots of a VM
    check: one_snapshot
    help: Frees the space that only this snapshot needs.
    page: vms/snapshots
    about: vm
    danger: true
    done: "{vm}: snapshot {snapshot} removed"
    changes: false
    questions:
      - {name: vm, title: VM, type: vm, required: true}
      - {name: snapshot, title: Snapshot, type: snapshot, required: true, own: true}
      - *claimed

  - name: rollback
    title: Roll back to a snapshot
    playbook: vm/rollback.yml
    play: Roll a VM back
    check: rollback
    help: Shuts the VM down, returns all its disks to the snapshot, and starts it again. A new snapshot keeps the present state.
    page: vms/snapshots
    about: vm
    danger: true
    done: "{vm}: rolled back to {snapshot}"
    button: Roll back
    changes: false
    questions:
      - {name: vm, title: VM, type: vm, required: true}
      - {name: snapshot, title: Snapshot, type: snapshot, required: true, own: true}
      - name: with_memory
        title: Go on from its memory, if it has any
        type: bool
        default: true
        help: That also starts a VM that is off. Without, the guest boots as after a power cut.
        own: true
      - *claimed

  - name: restore
    title: Restore a VM from a backup
    playbook: vm/restore.yml
    help: Makes a new VM. In Ceph, it starts at once, while its disks are being copied. The old one stays as it is.
    page: recovery/restore
    about: vm
    whole: true
    done: "{vm}: restored from a backup"
    questions:
      - {name: vm, title: VM, type: vm, required: true}
      - {name: point, title: Backup, type: point, help: "The newest one by default. A time such as 2026-12-24 means the newest one up to then.", own: true}
      - {name: new_name, title: Name of the new VM, help: "By default, the old name with -restored."}
      - {name: connected, title: Connect it to the network, type: bool, default: true}
      - &lock
        name: cluster_lock
        title: Respect the cluster's lock
        type: bool
        default: true
        help: Only turn this off if the machine that holds the lock is gone.
        advanced: true

  - name: restore_over
    title: Return a VM to a backup
    playbook: vm/restore.yml
    help: Shuts the VM down, and starts it from the backup. Its present disks go to the trash, and its snapshots with them.
    page: recovery/restore
    about: vm
    danger: true
    done: "{over}: returned to a backup"
    button: Restore
    questions:
      - {name: over, title: VM, type: vm, required: true}
      - {name: point, title: Backup, type: point, help: "The newest one by default. A time such as 2026-12-24 means the newest one up to then.", own: true}
      - *lock

  - name: clone
    title: Clone a VM
    playbook: vm/clone.yml
    help: The new VM has the same disks, but its own name, addresses and keys. The other VM keeps running.
    page: vms/snapshots
    about: vm
    role: change
    whole: true
    done: "{vm}: cloned"
    questions:
      - {name: vm, title: VM, type: vm, required: true}
      - {name: snapshot, title: Snapshot, type: snapshot, help: The default is the present state., own: true}
      - {name: new_name, title: Name of the new VM, help: "By default, the VM's name with -clone."}
      - *lock

  - name: flatten
    title: Make clones independent
    playbook: vm/flatten.yml
    play: Give clones their own data
    check: snapshot
    help: They get their own copy of the data that they share with a VM or an image, which takes that much space. They keep running.
    page: vms/templates
    about: vm
    role: change
    whole: true
    done: "{vms}: made independent"
    button: Make independent
    changes: false
    questions:
      - {name: vms, title: VMs, type: vms, required: true}

  - name: make_image
    title: Make an image of a VM
    playbook: vm/make_image.yml
    play: Make an image for new VMs
    check: make_image
    help: A template for new VMs, with all that is on the disk. Whoever may create VMs can use it. The VM keeps running.
    page: vms/templates
    about: vm
    role: change
    whole: true
    done: "{vm}: copied to the image {image}"
    button: Make image
    changes: false
    questions:
      - {name: vm, title: VM, type: vm, required: true}
      - {name: image, title: Name of the image, required: true, help: New VMs name it in vm_image.}
      - {name: snapshot, title: Snapshot, type: snapshot, help: The default is the present state.}
      - {name: disk, title: Disk, help: "Such as disk1. The default is the first.", advanced: true}

  - name: rename
    title: Rename a VM
    playbook: vm/rename.yml
    help: Restarts the VM. It keeps its disks, snapshots and backups. Rename it in the inventory first; Rename on its page does both.
    page: vms/snapshots
    about: vm
    role: change
    done: "{vm}: renamed to {new_name}"
    questions:
      - {name: vm, title: Old name, required: true}
      - {name: new_name, title: New name, required: true}
      - *lock

  - name: backup
    title: Back up now
    playbook: vm/backup.yml
    help: In addition to the schedule. The VMs keep running, and only what has changed is copied.
    page: recovery/backup
    about: vm
    done: "{vms}: backed up"
    button: Back up
    changes: false
    questions:
      - {name: vms, title: VMs, type: vms, required: true}
      - {name: backup_timeout, title: Seconds to wait for the end, type: integer, default: 86400, advanced: true}
  - name: delete_backups
    title: Delete backups of a removed VM
    playbook: vm/delete_backups.yml
    play: Delete backups of a removed VM for good
    needs: vms
    help: They are gone for good. Their space is freed after the next nightly check.
    page: recovery/backup
    role: change
    danger: true
    done: "{of}: backups deleted"
    changes: false
    questions:
      - {name: of, title: Name of the removed VM, required: true}
      - {name: ids, title: IDs of the backups, required: true, help: As the list of such backups shows them.}
  - name: import
    title: Import a VM
    playbook: vm/import.yml
    help: >-
      From VMware, Proxmox VE, XCP-ng, libvirt or a disk image. Its disks are copied while it runs, those of XCP-ng before it starts. A machine
      that still runs elsewhere is shut down first.
    page: vms/import
    role: change
    done: "{vm}: imported from {source}"
    questions:
      - {name: vm, title: Name of the new VM, required: true}
      - name: source
        title: Old machine
        required: true
        help: Such as /srv/web9.ova, node1:/srv/web9.ova, a URL, libvirt://root@old1/web9, proxmox://root@pve1/100 or xcpng://root@xcp1/web9.
      - {name: network, title: Network, help: The bridge for its interfaces. Needed if no bridge of the cluster has the old name.}
      - {name: networks, title: A network for each old one, help: 'As JSON, such as {"VM Network": "lan", "DMZ": "dmz"}.', advanced: true}
      - {name: bus, title: Disk drivers, type: choice, choices: [virtio, scsi, sata], help: Virtio if the old machine used it; otherwise SATA., advanced: true}
      - {name: firmware, title: Firmware, type: choice, choices: [bios, uefi], help: The default is that of the old machine., advanced: true}
      - {name: memory, title: Memory, help: "With its unit, such as 4GiB. The default is that of the old machine.", advanced: true}
      - {name: vcpus, title: CPUs, type: integer, advanced: true}
      - {name: url_username, title: User for the URL, advanced: true}
      - {name: url_password, title: Password for the URL or the XCP-ng pool, type: secret, advanced: true}
      - {name: fingerprint, title: Fingerprint of the XCP-ng pool, help: "SHA-256 of its certificate, unless the nodes trust that.", advanced: true}
      - {name: shutdown_timeout, title: Seconds to wait for the old machine to shut down, type: integer, default: 300, advanced: true}
      - *lock

  - name: list_vmware
    title: List the VMs of vCenter or ESXi
    playbook: vm/list_vmware.yml
    help: Shows their folders, networks and datastores, and why some can't be imported. Changes nothing.
    page: vms/vmware
    role: change  # It makes a node connect to any host.
    done: "{source}: VMs listed"
    changes: false
    questions:
      - &vmware {name: source, title: vCenter or ESXi, required: true, help: "Such as vmware://administrator@vsphere.local@vcenter1, or vmware://root@esxi1."}
      - &vmware_password {name: url_password, title: Password, type: secret, required: true}
      - &vmware_fingerprint {name: fingerprint, title: Fingerprint, help: "SHA-256 of its certificate, unless the nodes trust that."}
      - &vmware_machines {name: machines, title: VMs, help: "Names or patterns with commas, such as web*,db1. With !web3, one is left out."}
      - &vmware_folder {name: folder, title: Folder, help: "Only the VMs in it or below it, such as DC/Web."}

  - name: import_vmware
    title: Import VMs from vCenter or ESXi
    playbook: vm/import_vmware.yml
    help: They are shut down together, and start here while their disks are copied. The old VMs stay as they are, and off.
    page: vms/vmware
    role: change
    done: "VMs: imported from {source}"
    questions:
      - *vmware
      - *vmware_password
      - *vmware_fingerprint
      - *vmware_machines
      - *vmware_folder
      - {name: network, title: Network, help: For all interfaces that have no other choice. Needed if no network here has the old name.}
      - {name: networks, title: A network for each old one, help: 'As JSON, such as {"VM Network": "lan", "DMZ": "dmz"}.'}
      - {name: pool, title: Pool, help: For all disks that have no other choice., advanced: true}
      - {name: pools, title: A pool for each datastore, help: 'As JSON, such as {"ssd1": "fast"}.', advanced: true}
      - {name: names, title: New names, help: 'As JSON, such as {"Web Server": "web9"}.', advanced: true}
      - {name: virtio, title: Give Linux guests virtio, type: bool, default: false, help: With virt-v2v. They start some minutes later., advanced: true}
      - {name: bus, title: Disk drivers of the others, type: choice, choices: [virtio, scsi, sata], help: SATA by default., advanced: true}
      - {name: shutdown_timeout, title: Seconds to wait for the old machines to shut down, type: integer, default: 300, advanced: true}
      - *lock

  - name: export
    title: Export a VM
    playbook: vm/export.yml
    help: Writes it to files while it keeps running.
    page: vms/import
    about: vm
    role: change  # It writes files as root.
    done: "{vm}: exported to {to}"
    changes: false
    questions:
      - {name: vm, title: VM, type: vm, required: true}
      - {name: to, title: Folder, required: true, help: "On the manager, or on a node, such as node1:/srv/exports."}
      - {name: format, title: Format, type: choice, choices: [ova, qcow2, raw], default: ova, help: OVA is for VMware and VirtualBox.}
      - *claimed

  - name: send
    title: Send a VM to another cluster
    playbook: vm/send.yml
    help: It keeps running. Each run ends with a ticket for "Receive a VM" in the other cluster, whose answer is the next ticket here.
    page: vms/other-cluster
    about: vm
    role: change
    whole: true
    done: "{vm}: a step of its move to another cluster"
    questions:
      - {name: vm, title: VM, type: vm, required: true}
      - {name: ticket, title: Ticket, help: The latest one of the other cluster. Leave it empty to begin or to repeat the move.}
      - {name: cancel, title: Cancel the move, type: bool, default: false, help: Only until the VM has been given., advanced: true}
      - name: lost
        title: Node to which it was given, if that cluster is lost
        help: The VM starts here from its old disks. Only if it can't run there, because it would run twice.
        advanced: true
      - *lock

  - name: receive
    title: Receive a VM from another cluster
    playbook: vm/receive.yml
    help: Takes a ticket of "Send a VM" in the other cluster, and ends with the next one for it.
    page: vms/other-cluster
    role: change
    whole: true
    done: "{vm}: a step of its move from another cluster"
    questions:
      - {name: ticket, title: Ticket, help: The latest one of the other cluster.}
      - {name: network, title: Network, help: For all interfaces that have no other choice. The default has the old name.}
      - {name: networks, title: A network for each old one, help: 'As JSON, such as {"lan": "office"}.', advanced: true}
      - {name: pool, title: Pool, help: For all disks that have no other choice. The default has the old name.}
      - {name: pools, title: A pool for each old one, help: 'As JSON, such as {"vms": "fast"}.', advanced: true}
      - {name: group, title: Group, help: "A group of the inventory for the VM, such as a tenant's. Its quota counts.", advanced: true}
      - {name: vm, title: VM, help: Only needed to cancel., instead: A VM, advanced: true}
      - {name: cancel, title: Delete the copy of that VM, type: bool, default: false, help: Only if it has never run here., advanced: true}
      - *lock

  - name: trash
    title: List the trash and detached disks
    playbook: trash.yml
    needs: vms
    help: Shows the images in the trash with their IDs, and those that no VM has as a disk or CD. Changes nothing.
    page: vms/trash
    role: look
    done: "Trash: listed"
    changes: false

  - name: move_to_trash
    title: Move a detached disk or unused image to the trash
    playbook: move_to_trash.yml
    play: Move an unused image to the trash
    needs: vms
    help: It keeps its data and takes its space until you delete it there. One that a VM or a clone needs is refused.
    page: vms/trash
    role: change
    done: "{image}: moved to the trash"
    changes: false
    questions:
      - &image {name: image, title: Image, required: true, help: "Its name in the pool, such as web1.disk1."}
      - &pool {name: pool, title: Pool, default: vms}
      - {name: id, title: ID, help: Another image with this name is then left alone., advanced: true}

  - name: restore_from_trash
    title: Restore an image from the trash
    playbook: restore_from_trash.yml
    play: Restore an image from the trash
    needs: vms
    help: It returns to its pool under its name. No VM changes.
    page: vms/trash
    role: change
    done: "{image}: restored from the trash"
    changes: false
    questions:
      - *image
      - *pool
      - {name: id, title: ID, help: The newest of that name by default.}

  - name: delete_from_trash
    title: Delete an image in the trash
    playbook: delete_from_trash.yml
    play: Delete an image in the trash for good
    needs: vms
    help: Its data and its snapshots are gone for good.
    page: vms/trash
    role: change
    danger: true
    done: "{image}: deleted from the trash"
    changes: false
    questions:
      - *image
      - *pool
      - {name: id, title: ID, required: true, help: As the list of the trash shows it.}

  - name: empty_trash
    title: Empty the trash
    playbook: empty_trash.yml
    needs: vms
    help: Deletes what some VMs have left there, what is old, or all of it, for good. What a clone still needs stays.
    page: vms/trash
    role: change
    danger: true
    done: "Trash: emptied"
    changes: false
    questions:
      - {name: vms, title: Only of these VMs, help: Separate several names by commas. They may have been removed.}
      - {name: older_than, title: Only what has been there for so many days, type: integer, default: 0}
      - {name: everything, title: The whole trash, type: bool, default: false}
      - {name: up_to, title: Spare what came after this time, help: "Such as 2026-12-24T18:00:00, in UTC.", advanced: true}

  - name: client
    title: Write the configuration of a storage client
    playbook: client.yml
    needs: ceph
    help: Its keys and settings, for Kubernetes, OpenStack, RBD, CephFS or S3.
    page: setup/services
    role: change  # It writes secrets to files.
    done: "{client}: configuration written"
    changes: false
    questions:
      - {name: client, title: Client, required: true, help: A name in services_clients.}
      - {name: to, title: Folder, help: On the machine that runs the playbook. The default is ~/cairn-clients.}

  - name: drain
    title: Drain a node for maintenance
    playbook: drain.yml
    help: Its VMs move to other nodes. It keeps storing data until you switch it off.
    page: maintenance/drain
    about: node
    done: "{node}: drained for maintenance"
    questions:
      - {name: node, title: Node, type: node, required: true}
      - &leave
        name: leave_vms
        title: Leave VMs that belong to one node
        type: bool
        default: false
        help: They go down with the node. Otherwise, they block this until you shut them down.
      - {name: drain_timeout, title: Seconds to wait for the VMs to move, type: integer, default: 3600, advanced: true}
      - *lock

  - name: undrain
    title: Return a node to service
    playbook: undrain.yml
    help: Ends maintenance. The node's VMs move back.
    page: maintenance/drain
    about: node
    done: "{node}: returned to service"
    questions:
      - {name: node, title: Node, type: node, required: true}
      - {name: undrain_timeout, title: Seconds to wait for the VMs to move, type: integer, default: 3600, advanced: true}
      - *lock

  - name: reboot
    title: Reboot a node
    playbook: reboot.yml
    help: Its VMs move to other nodes and keep running. Afterwards, the node is in service, even if it was drained, and they move back.
    page: maintenance/rolling
    about: node
    done: "{node}: rebooted"
    questions:
      - {name: node, title: Node, type: node, required: true}
      - *leave
      - {name: rolling_timeout, title: Seconds to wait for each step, type: integer, default: 3600, advanced: true}
      - *lock

  - name: balance
    title: Balance the nodes
    playbook: balance.yml
    needs: vms
    help: Proposes a few live migrations that even out memory, CPUs and load, and carries them out if you say so.
    page: maintenance/balance
    done: "All nodes: balance"
    questions:
      - {name: apply, title: Migrate the VMs, type: bool, default: false, help: "Otherwise, the plan is only shown."}
      - {name: most, title: Maximum number of migrations, type: integer, help: There is no limit by default.}
      - {name: move_copies, title: Also move copies in mirrored pools, type: bool, default: true, advanced: true}
      - {name: tolerance, title: Imbalance to leave alone, type: integer, default: 5, help: In percentage points., advanced: true}
      - {name: measure_seconds, title: Seconds to measure the load, type: integer, default: 10, advanced: true}
      - {name: migrate_timeout, title: Timeout in seconds, type: integer, default: 3600, advanced: true}
      - *lock

  - name: wake
    title: Wake the sleeping nodes
    playbook: wake.yml
    needs: vms
    help: Switches on the nodes that are off to save power. They stay on until their hours begin again.
    page: maintenance/sleep
    done: "All nodes: woken"

  - name: rolling_update
    title: Update all nodes, one at a time
    playbook: rolling_update.yml
    help: VMs move away from each node in turn and keep running. A node is rebooted only if its updates need it.
    page: maintenance/rolling
    done: "All nodes: updates, one node at a time"
    questions:
      - *leave
      - &rolling {name: rolling_timeout, title: Seconds to wait for each step, type: integer, default: 3600, advanced: true}
      - *lock

  - name: rolling_reboot
    title: Reboot all nodes, one at a time
    playbook: rolling_reboot.yml
    help: VMs move away from each node in turn and keep running.
    page: maintenance/rolling
    done: "All nodes: reboot, one node at a time"
    questions: [*leave, *rolling, *lock]

  - name: upgrade
    title: Upgrade the nodes from Debian 12 to 13
    playbook: upgrade.yml
    help: VMs keep running. The first run upgrades only one node, which can still go back.
    page: maintenance/upgrade
    done: "Nodes: upgrade to Debian 13"
    questions:
      - {name: no_return, title: Upgrade all nodes, type: bool, default: false, help: There is no way back to Debian 12 afterwards.}
      - *leave
      - *rolling
      - *lock

  - name: replace_disk
    title: Replace a disk
    playbook: replace_disk.yml
    help: The OSD keeps its number. Its data moves to other disks first if the old disk still works and they have room.
    page: maintenance/replace-disk
    about: disk
    done: "OSD {osd}: disk replaced"
    questions:
      - &osd {name: osd, title: OSD, type: osd, required: true, help: "The number, or several, such as 3,4, if the disk has them all."}
      - name: device
        title: New disk
        help: Its path, such as /dev/disk/by-id/nvme-X. By default, the one empty disk that matches ceph_osd_devices.
      - name: later
        title: The new disk needs the slot of the old one
        type: bool
        default: false
        help: Takes the old disk out of use and stops there. Swap the disks, then run this again without this option.
      - {name: wipe, title: Erase the new disk, type: bool, default: false, help: Needed to use the same disk again.}
      - {name: erase, title: Erase the old disk, type: bool, default: true, help: It has data of the VMs. A hard disk takes hours., advanced: true}
      - &filling {name: osd_timeout, title: Seconds to wait for the data to move, type: integer, default: 86400, advanced: true}
      - *lock

  - name: remove_osd
    title: Remove an OSD
    playbook: remove_osd.yml
    help: Its data moves to other disks first. Exclude the disk from ceph_osd_devices first, or site.yml creates a new OSD on it.
    page: maintenance/replace-disk
    about: disk
    role: change
    danger: true
    done: "OSD {osd}: removed"
    questions:
      - *osd
      - {name: wipe, title: Erase the disk, type: bool, default: true, help: It has data of the VMs. A hard disk takes hours.}
      - *filling
      - *lock

  - name: replace_node
    title: Replace a server
    playbook: replace_node.yml
    help: The new server has the name and address of the old one. This also changes a node's storage address.
    page: maintenance/remove-node
    about: node
    role: change
    done: "{node}: server replaced"
    questions:
      - {name: node, title: Node, type: node, required: true}
      - *filling
      - *rolling
      - *lock

  - name: remove_node
    title: Remove a node
    playbook: remove_node.yml
    help: Its VMs and its data move to the other nodes first, and its disks are erased. Then delete it from the inventory.
    page: maintenance/remove-node
    about: node
    role: change
    danger: true
    done: "{node}: removed from the cluster"
    questions:
      - {name: node, title: Node, type: node, required: true}
      - name: powered_off
        title: The node is off
        type: bool
        default: false
        help: Only needed for a dead node in a cluster without fencing.
      - {name: drain_timeout, title: Seconds to wait for the VMs to move, type: integer, default: 3600, advanced: true}
      - *filling
      - *lock

  - name: rotate_secrets
    title: Replace all keys
    playbook: rotate_secrets.yml
    help: No VM stops, but each moves once. All nodes must answer.
    page: maintenance/secrets
    role: change
    done: "All nodes: new keys"
    questions:
      - {name: older_than, title: Only keys older than this many seconds, type: integer, default: 3600, help: 0 replaces all.}
      - name: lock_out_others
        title: Lock out others who have the keys
        type: bool
        default: false
        help: Only asked for if Ceph was adopted.
        advanced: true
      - *lock

  - name: demote
    title: Give VMs to the second cluster
    playbook: vm/demote.yml
    needs: ceph
    help: Shuts them down, and waits until the second cluster has everything. Then take them over there.
    page: recovery/second-cluster
    about: vm
    done: "{vms}: given to the second cluster"
    questions:
      - &mirrored {name: vms, title: VMs, type: vms, required: true}
      - &copying {name: mirror_timeout, title: Seconds to wait for the last changes to be copied, type: integer, default: 3600, advanced: true}
      - *lock

  - name: promote
    title: Take VMs over from the second cluster
    playbook: vm/promote.yml
    needs: ceph
    help: Starts them here. If the second cluster is lost, they start from their newest copy.
    page: recovery/second-cluster
    role: change
    done: "{vms}: taken over from the second cluster"
    questions:
      - {name: vms, title: VMs, required: true, help: "Their names, such as web1,web2."}
      - name: lost
        title: Name of the second cluster, if it is lost
        help: Only if it is off. What the VMs wrote there since their last copy is then lost.
      - *copying
      - *lock

  - name: resync
    title: Discard VMs that were taken over
    playbook: vm/resync.yml
    needs: ceph
    help: After a disaster, makes the old disks here copies of those in the second cluster, which has taken the VMs over.
    page: recovery/second-cluster
    about: vm
    role: change
    danger: true
    done: "{vms}: copied from the second cluster again"
    questions: [*mirrored, *copying, *lock]

  - name: pair
    title: Move copies to another node
    playbook: vm/pair.yml
    needs: pairs
    help: For VMs in a mirrored pool. They keep running, and have only one current copy until the new one is complete.
    page: recovery/mirrored
    role: change
    done: "Second copies: moved"
    questions:
      - {name: vms, title: VMs, type: vms, help: The default is all that have a copy on the node below.}
      - {name: node, title: Away from, type: node, help: A node that is drained or lost.}
      - {name: to, title: To, type: node, help: "The default is the VM's vm_pair, or the node with the most room."}
      - {name: copy_timeout, title: Seconds to wait while nothing is copied, type: integer, default: 86400, advanced: true}
      - *lock

  - name: choose_copy
    title: Choose between two copies
    playbook: vm/choose_copy.yml
    needs: pairs
    help: After a split brain in a mirrored pool, or the loss of the current copy. Without a node to keep, it only shows both sides.
    page: recovery/mirrored
    role: change
    danger: true
    done: "{vm}: copies looked at"
    questions:
      - {name: vm, title: VM, type: vm, required: true}
      - {name: keep, title: Keep the copy on, type: node, help: What only the other copy has is lost.}
      - {name: seen, title: Value of seen, help: A run without a node to keep shows it.}
      - {name: powered_off, title: The other node is off, type: bool, default: false, help: Only needed if it doesn't answer.}

  - name: cluster_stop
    title: Stop the whole cluster
    playbook: cluster_stop.yml
    help: Shuts down all VMs. A manager that is one of them can only do it as an emergency. Start again with cluster_start.yml from elsewhere.
    page: maintenance/stop-start
    role: change
    danger: true
    done: "Cluster: stopped"
    questions:
      - {name: poweroff, title: Power the nodes off, type: bool, default: false}
      - name: emergency
        title: Everything off within minutes
        type: bool
        default: false
        help: For example when the air conditioning has failed. Everything starts by itself when the servers are powered on.
      - name: stop_timeout
        title: Seconds to wait for the VMs to shut down
        type: integer
        help: 1800 by default, or 300 in an emergency.
        advanced: true
      - *lock

  - name: cluster_start
    title: Start the cluster
    playbook: cluster_start.yml
    help: After the nodes are powered on, or after a power cut.
    page: maintenance/stop-start
    role: change
    done: "Cluster: started"
    questions:
      - {name: wait, title: Seconds to wait for the nodes, type: integer, default: 300}
      - {name: start_timeout, title: Seconds to wait for the VMs to start, type: integer, default: 1800, advanced: true}
      - *lock

  - name: site
    title: Apply the inventory
    playbook: site.yml
    help: Makes the cluster match the inventory. A check predicts all changes.
    page: setup/install
    role: change
    done: "Cluster: inventory applied"
    questions:
      - name: preflight_all_roles
        title: Run all roles
        type: bool
        default: false
        help: Otherwise, only those run that have work. This takes longer; use it if a run leaves something unrepaired.
        advanced: true
      - name: empty_disks
        title: Lost disks to replace with empty ones
        type: text
        help: Such as web1.disk1. Its VM goes on without the data. Only a disk that is lost now is accepted.
        advanced: true
      - name: bmc_fingerprint
        title: New certificates of BMCs to accept
        type: text
        help: Their SHA-256 fingerprints, separated by commas. Compare each with what the BMC's own settings show.
        advanced: true
      - *lock

  - name: status
    title: Show the cluster
    playbook: status.yml
    help: Changes nothing, and doesn't need a healthy cluster.
    page: maintenance/status
    role: look
    changes: false
    done: "Cluster: state"

  - name: report
    title: Report usage and growth
    playbook: report.yml
    needs: vms
    help: Shows how much each group of VMs uses, and what will be full when. Growth comes from earlier reports.
    page: maintenance/report
    role: look
    changes: false
    done: "Cluster: usage and growth"
    questions:
      - {name: days, title: Days over which growth is averaged, type: integer, default: 30}
      - {name: warn_days, title: Fail if something is full within this many days, type: integer, advanced: true}

  - name: benchmark
    title: Find slow disks and links
    playbook: benchmark.yml
    help: Measures one at a time while the VMs run, and fails if one is slower than it was, or than its peers.
    page: maintenance/benchmark
    done: "Cluster: disks and links measured"
    questions:
      - {name: only, title: Measure only, type: choice, choices: [network, storage], help: Both by default.}
      - {name: factor, title: How many times worse counts as slow, type: integer, default: 2, advanced: true}
      - {name: accept, title: Take as normal from now on, help: "OSDs, nodes or networks, such as osd.3,storage.", advanced: true}
      - *lock

  - name: selftest
    title: Let the cluster test itself
    playbook: selftest.yml
    needs: vms
    help: >-
      Starts, migrates, snapshots, backs up and restores tiny guests of its own, probes BMCs and networks, and sends an alert. It removes its guests
      afterwards, and ends with a table and a page to keep. Your VMs are not touched, unless you name a node whose power may be cut.
    page: maintenance/selftest
    done: "Cluster: self-test"
    questions:
      - name: only
        title: Test only
        type: choice
        choices: [bmc, packets, benchmark, networks, migration, snapshots, backup, alert, failover, cleanup]
        help: Everything by default. cleanup only removes what an interrupted run has left.
      - name: cut_power
        title: Node whose power may be cut
        type: node
        help: >-
          None by default. The node is drained, so your VMs on it migrate to the others and back. Then its BMC cuts its power under a test guest, to
          measure the failover. Its OSDs, monitor and storage VM lose power too: the disks of all VMs pause for some seconds, and data has one copy
          less until the node is back.
      - {name: keep_image, title: Keep the guests' image for the next run, type: bool, default: false, help: It takes 25 MB on one node., advanced: true}
      - *lock

  - name: trace
    title: Find out what stops a packet
    playbook: trace.yml
    needs: vms
    help: Says whether it would reach a VM, and which network, router or security group stops it. Nothing is sent.
    page: setup/guest-networks
    role: look
    changes: false
    done: "{from} to {to}: traced"
    questions:
      - {name: from, title: From, required: true, help: A VM or an IP address.}
      - {name: to, title: To, required: true, help: A VM or an IP address.}
      - {name: port, title: Port, default: icmp, help: "Such as 5432 for TCP, or udp/53."}

  - name: verify
    title: Compare the cluster with the inventory
    playbook: verify.yml
    help: Fails with a sentence for each difference in quorum, storage and VMs. Changes nothing.
    page: maintenance/status
    role: look
    changes: false
    done: "Cluster: compared with the inventory"

  - name: support
    title: Write an archive for a bug report
    playbook: support.yml
    help: Versions, status, journals and configuration, without secrets. Changes nothing, and doesn't need a healthy cluster.
    page: recovery/bug-report
    role: change  # It writes files, with the journals of all machines.
    changes: false
    done: "Cluster: archive for a bug report"
    questions:
      - {name: journal_hours, title: Hours of the journals, type: integer, default: 24}
      - {name: journal_mib, title: MiB of each journal and log, type: integer, default: 1, advanced: true}
      - {name: command_timeout, title: Seconds to wait for each command, type: integer, default: 30, advanced: true}
      - {name: to, title: Folder, help: On the machine that runs the playbook. The default is ~/cairn-support., advanced: true}

  - name: destroy
    title: Destroy the cluster
    playbook: destroy.yml
    help: Erases all VMs, and all data in Ceph. Other pools keep their data.
    page: maintenance/destroy
    role: change
    danger: true
    done: "Cluster: destroyed"
    questions:
      - name: destroy_cluster
        title: ID of the cluster
        required: true
        help: Anything else changes nothing, and the answer names the ID.
      - *lock
