---
argument_specs:
  main:
    short_description: Create and run the virtual machines of the inventory
    description:
      - Imports images, creates disks and cloud-init seeds, and defines and starts every host of the group C(vms).
      - Set the variables on the VM's inventory host or on a group of VMs, and C(vm_images) on the group C(all) or C(vms).
    options:
      vm_images:
        type: dict
        default: {}
        description:
          - The images that O(vm_image) can refer to, by name. Each is imported once and cloned copy-on-write.
          - Each value has the options of the entry point C(vm_images).
      vm_image:
        type: str
        description: The image from O(vm_images), or from C(vm/make_image.yml), that is cloned for the first disk. Without it, the first disk is empty.
      vm_from:
        type: str
        default: ""
        description:
          - Where the disks come from if the VM has none yet; afterwards, this is ignored. By default, the first one is a clone of O(vm_image).
          - C(backup) restores the newest backup of this VM, C(backup:web1) that of another one, and C(backup:web1@2026-12-24) the newest one up
            to that time. Instead of a time, it can be the ID of a backup. The VM starts at once, while its disks are still being copied.
          - C(web1) clones that VM, and C(web1@before-upgrade) one of its snapshots.
      vm_os:
        type: str
        choices: [linux, windows]
        default: linux
        description: >-
          The operating system. For V(windows), the default is a machine with UEFI, Secure Boot, a TPM 2.0, Hyper-V interfaces and a clock in local
          time. Each of these variables can be set alone.
      vm_cdroms:
        type: list
        elements: str
        default: []
        description:
          - Images from O(vm_images) in the VM's CD drives, such as an installer and drivers. A new VM boots from the first one until a disk has a
            system.
          - To eject a CD, remove it from the list, or replace it with an empty string. This works while the VM runs. A new drive needs a restart.
      vm_answer_files:
        type: dict
        default: {}
        description: >-
          Files for an unattended installation, each with its text. The VM finds them in another CD drive. Windows reads C(autounattend.xml).
      vm_flavours:
        type: dict
        default: {}
        version_added: 1.1.0
        description:
          - Named sizes that O(vm_flavour) can refer to, and that the console offers for new VMs. Set it for the group C(vms).
          - Each value has the options of the entry point C(vm_flavours).
      vm_flavour:
        type: str
        default: ""
        version_added: 1.1.0
        description: The size from O(vm_flavours). It sets O(vm_vcpus) and O(vm_memory), unless the inventory does.
      vm_vcpus:
        type: int
        default: 1
        description: The number of virtual CPUs.
      vm_vcpus_max:
        type: int
        description: The maximum number of virtual CPUs, up to which a running VM can grow. The default is twice O(vm_vcpus), at least 4.
      vm_memory:
        type: str
        default: 1GiB
        description: The memory, with a unit. On its node, the VM also takes 96 MiB for QEMU and 32 MiB for each disk.
      vm_memory_max:
        type: str
        description: The maximum memory, with a unit, up to which a running VM can grow. The default is four times O(vm_memory), at most 960 GiB.
      vm_cpu_model:
        type: str
        description:
          - The CPU model, such as C(EPYC-Milan), which all nodes that may run the VM must support. C(virsh domcapabilities) lists those of a node.
          - By default, the VM gets the CPU of its node. If the nodes differ, the cluster's VMs get the best CPU that all nodes of the same vendor
            have in common, so that they can move between them.
          - C(host-passthrough) is the processor itself. Such a VM can only move to a node with the same one.
      vm_machine:
        type: str
        default: q35
        description: The QEMU machine type.
      vm_hardware:
        type: int
        choices: [1, 2, 3]
        version_added: 1.1.0
        description:
          - The version of the virtual hardware. By default, a new VM gets V(2), or V(3) while a node has Debian 12, and any other
            keeps its own. A change needs a restart.
          - V(2) has the virtual CPUs as cores of one socket, an I/O thread, a network queue for each virtual CPU, free page reporting, and more of
            Hyper-V's interfaces. See C(docs/handbook/vms/sizes.md).
          - V(3) is V(2) with a socket for each virtual CPU, so that the VM can migrate between Debian 12 and 13.
      vm_firmware:
        type: str
        choices: [bios, uefi]
        default: bios
        description: The firmware. The variables of V(uefi) follow the VM to any node.
      vm_secure_boot:
        type: bool
        default: false
        description: Whether UEFI only starts signed systems. It needs keys in its variables, which only new VMs get.
      vm_secure_boot_update:
        type: bool
        default: false
        version_added: 1.1.0
        description:
          - Whether an existing VM with Secure Boot gets Microsoft's certificates of 2023, in a run that finds it off. New VMs always get them.
          - Suspend BitLocker first, or it asks for its recovery key.
      vm_tpm:
        type: bool
        default: false
        description: Whether the VM has a TPM 2.0. Its state follows the VM to any node, and is in its snapshots, backups and clones.
      vm_hyperv:
        type: bool
        default: false
        description: Whether the VM has the interfaces of Microsoft's hypervisor, with which Windows is faster.
      vm_clock:
        type: str
        choices: [utc, localtime]
        default: utc
        description: What the VM's hardware clock shows.
      vm_disks:
        type: list
        elements: dict
        default: []
        description:
          - The disks. The first is a clone of O(vm_image). If O(vm_image) is set and this list is empty, the VM has one disk, as large as the
            image.
          - A disk that you remove from the list is detached, but not deleted. If lines without a name could then mean other disks, the run refuses,
            and prints them with names.
        options:
          size:
            type: str
            description: The size, with a unit. A disk can grow, but never shrinks. Only a clone of an image can do without it.
          name:
            type: str
            description: The name of the disk within the VM. The default is V(disk0) for the first, V(disk1) for the second and so on.
          pool:
            type: str
            description: The pool that stores the disk, from C(ceph_pools) or C(storage_pools). The default is the first one in C(ceph_pools).
          bus:
            type: str
            choices: [virtio, scsi, sata, ide]
            default: virtio
            description: The type of disk that the VM sees. Systems without virtio drivers need V(sata), or V(ide) with O(vm_machine=pc).
          cache:
            type: str
            choices: [none, writeback, writethrough, directsync, unsafe]
            description:
              - The QEMU cache mode. Pools outside Ceph allow only C(none) and C(directsync).
              - The default for a new disk is C(none) in a cluster with such pools, and otherwise C(writeback), which is safe in Ceph.
          discard:
            type: bool
            default: true
            description: Whether the pool frees the blocks that the VM discards.
          iops:
            type: int
            description: The maximum number of I/O operations per second, counting reads and writes.
          bandwidth:
            type: str
            description: The maximum number of bytes per second, with a unit, counting reads and writes.
          image:
            type: str
            description: The image from O(vm_images) that is cloned for this disk.
          boot_order:
            type: int
            description: The position in the boot order, from 1. If no disk has one, the VM boots from the first disk.
      vm_nics:
        type: list
        elements: dict
        default: []
        description: The network interfaces.
        options:
          name:
            type: str
            description: The name of the interface within the VM. The MAC address is derived from it. The default is the name of the network.
          network:
            type: str
            required: true
            description: A bridge from C(network_bridges), an overlay from C(network_overlays) or a network from C(network_isolated).
          vlan:
            type: int
            description: The VLAN ID, from 1 to 4094. The VM sees untagged packets. The bridge must be C(vlan_aware).
          vlans:
            type: list
            elements: str
            version_added: 1.1.0
            description:
              - Further VLANs, whose packets the VM sees tagged, such as C([20, 30-39]). The bridge must be C(vlan_aware).
              - Untagged packets stay in the VLAN that C(vlan) names, or in the bridge's own network.
          address:
            type: str
            description:
              - The address in the VM, such as C(192.0.2.21/24), C(192.0.2.21) (with the prefix length of the network), V(pool) or V(dhcp).
              - The default for the first interface is the host's C(ansible_host), if that is an address. Otherwise, a new interface gets an
                address from the C(pool) of its bridge and keeps it, and one without a pool uses DHCP.
              - In a network from C(network_isolated), DHCP always assigns this address, or else a free one that the VM keeps.
          floating:
            type: str
            description: An address on the uplink of the network's router, at which the VM can be reached from outside.
          groups:
            type: list
            elements: str
            default: []
            description: Security groups from C(network_security_groups). Without any, everything can reach the VM.
          gateway:
            type: str
            description: The default gateway. By default, the first interface with an address uses the gateway of its network.
          dns:
            type: list
            elements: str
            description: The addresses of the name servers. The default is those of the network.
          mac:
            type: str
            description:
              - The MAC address, such as C(52:54:00:12:34:56), C(5254.0012.3456), C(525400-123456) or C(525400123456).
              - The default is derived from the names of the VM and the interface, is unique, and never changes.
          mtu:
            type: int
            description: The MTU in bytes. The default is that of the network.
          queues:
            type: int
            description: The number of virtio queues. A new interface has one for each virtual CPU, at most 8, or only one with O(vm_hardware=1).
          model:
            type: str
            choices: [virtio, e1000e, e1000, rtl8139]
            description: The model of the interface. The default is V(virtio). The others suit systems without its drivers, from new to old.
          link:
            type: bool
            description: Whether the cable is plugged in. By default, an existing interface stays as it is, and a new one is connected, except in a new copy
              (O(vm_from)) of a VM without O(vm_image).
      vm_user:
        type: str
        description: The user that cloud-init creates, with sudo rights. The default is the VM's C(ansible_user), or else V(debian).
      vm_ssh_keys:
        type: list
        elements: str
        description:
          - Public SSH keys for O(vm_user). The default is the keys of the user who runs Ansible (C(~/.ssh/id_*.pub)), and the public half of
            C(ansible_ssh_private_key_file).
          - A VM only takes them at its first start. The manager and the storage VMs follow later changes, too.
      vm_user_data:
        type: dict
        default: {}
        description: Additional cloud-config. Dictionaries are merged with ours, lists are appended, and other values replace ours.
      vm_state:
        type: str
        choices: [present, absent]
        default: present
        description: Whether the VM exists. V(absent) shuts it down and removes its definition, but keeps its disks unless O(vm_delete_disks) is set.
      vm_tags:
        type: list
        elements: str
        default: []
        version_added: 2.0.0
        description:
          - Words by which lists, commands and the dynamic inventory select the VM. They change nothing about the VM itself.
          - A tag has up to 64 letters, digits and the signs C(_.+-=:/), and begins with a letter, a digit or C(_).
      vm_notes:
        type: str
        default: ""
        version_added: 2.0.0
        description: Free text of up to 8,192 characters, for everybody who may see the VM. It is never a template or markup.
      vm_protected:
        type: bool
        default: false
        version_added: 2.0.0
        description: Whether to refuse a removal of the VM, a rollback, and a restore over it. Switch it off in a run of its own before you do one of these.
      vm_power:
        type: str
        choices: [running, stopped, paused]
        default: running
        description: The power state of the VM.
      vm_node:
        type: str
        description: Bind the VM to this node. By default, VMs are spread over the nodes by memory, and stay where they are.
      vm_ha:
        type: bool
        default: true
        description: >-
          Whether the cluster may run the VM on any node, and restarts it elsewhere if its node fails. With V(false) or O(vm_node), the VM
          belongs to one node and goes down with it. Has no effect without C(ha_enabled).
      vm_priority:
        type: int
        default: 0
        description: The priority of the VM if nodes fail and there isn't room for all VMs. Higher numbers win.
      vm_nodes:
        type: list
        elements: str
        default: []
        description: The nodes that may run the VM. By default, these are all nodes that have its networks.
      vm_pair:
        type: list
        elements: str
        default: []
        description:
          - The two nodes that have the VM's disks in a mirrored pool. It runs only on these, and a new VM starts on the first, unless it prefers the other.
          - By default, a pair is chosen once, by free memory and disk space. To change it later, run C(playbooks/vm/pair.yml).
      vm_prefer:
        type: list
        elements: str
        default: []
        description: The preferred nodes, best first. The VM starts there if there is room. A running VM isn't moved.
      vm_apart:
        type: list
        elements: str
        default: []
        description: Labels. VMs with the same label run on different nodes, as long as there are enough.
      vm_apart_by:
        type: str
        choices: [node, domain]
        default: node
        description: Whether O(vm_apart) means different nodes or different failure domains (C(ha_failure_domain)).
      vm_together:
        type: list
        elements: str
        default: []
        description: Labels. VMs with the same label run on one node, as long as it has room.
      vm_affinity_strict:
        type: bool
        default: false
        description: Whether O(vm_apart) and O(vm_together) are mandatory. If so, a VM that can't comply is stopped.
      vm_balance:
        type: bool
        default: true
        description: Whether C(playbooks/balance.yml) and C(ha_balance) may migrate the VM. Drains and failovers always do.
      vm_start_after:
        type: list
        elements: str
        default: []
        description: VMs that start before this one, if both have to start, for example after a power cut.
      vm_guest_shutdown:
        type: str
        choices: [stop, restart]
        default: stop
        description: >-
          What happens after the VM was shut down from inside. V(restart) starts it again. V(stop) leaves it off until the next run of
          C(site.yml).
      vm_autostart:
        type: bool
        default: true
        description: Whether the VM starts with its node. A VM with O(vm_power=stopped) never does.
      vm_guest_agent:
        type: bool
        default: true
        description: >-
          Whether the VM has a channel for the QEMU guest agent. If the image lacks the agent, install it with
          C(vm_user_data: {packages: [qemu-guest-agent]}).
      vm_snapshots:
        type: dict
        default: {}
        description:
          - "How many snapshots of the VM are taken and kept automatically, such as C({hourly: 24, daily: 7}). Others are never removed."
          - If you delete the variable, its snapshots stay. C(0) removes them.
        options:
          hourly: {type: int, description: The number of hourly snapshots.}
          daily: {type: int, description: "The number of daily snapshots, each taken after midnight in the nodes' local time."}
          weekly: {type: int, description: The number of weekly snapshots. Weeks begin on Monday.}
          monthly: {type: int, description: The number of monthly snapshots.}
      vm_backup:
        type: str
        choices: [hourly, daily, weekly, never]
        default: daily
        description: How often the VM is backed up, if there is a C(backup_repository).
      vm_backup_test:
        type: str
        choices: [weekly, monthly, never]
        default: monthly
        description:
          - How often the newest backup of the VM is tested. A copy without a network boots from it on one of the nodes, until its guest agent
            answers or its serial console shows a login prompt. Nothing remains of it.
      vm_backup_keep:
        type: dict
        default: {daily: 7, weekly: 4, monthly: 12}
        description: How long backups of the VM are kept, for example one a day for seven days.
        options:
          hourly: {type: int, description: 'Hours for which one backup an hour is kept. With O(vm_backup=hourly), 24 unless it is set.'}
          daily: {type: int, description: Days for which one backup a day is kept.}
          weekly: {type: int, description: Weeks for which one backup a week is kept.}
          monthly: {type: int, description: Months for which one backup a month is kept.}
          yearly: {type: int, description: Years for which one backup a year is kept.}
      vm_monitoring:
        type: bool
        default: false
        description:
          - Whether the manager also watches the VM from inside, for example its file systems. This needs C(prometheus-node-exporter) in the VM.
          - New VMs with Debian or Ubuntu install it by themselves. In others, install it yourself.
      vm_wait:
        type: int
        default: 600
        description:
          - Seconds to wait until the VM accepts logins after it was started. By default, nobody waits for a VM with a CD, with Windows,
            or with neither O(vm_image) nor C(ansible_host).
          - V(0) doesn't wait. Use it for a VM in a network that the controller can't reach.
      vm_pci_devices:
        type: list
        elements: str
        default: []
        description:
          - Devices of O(vm_node) to pass to the VM, such as a storage controller. Select each by address (V(0000:03:00.0)), vendor and device
            (V(144d:a80a)), class (V(class=0108)) or a disk behind it (V(/dev/disk/by-id/nvme-X)). It must match exactly one device.
          - The node needs an IOMMU, and must not use the device itself. The node only gets the device back through M(cairn.hci.pci_device).
      vm_usb_devices:
        type: list
        elements: str
        default: []
        description: >-
          USB devices of O(vm_node) to pass to the VM, each as vendor and product (V(0951:1666)), as C(lsusb) shows them. The VM also starts
          without them.
      vm_pinned_cpus:
        type: str
        default: ""
        description: The node's CPUs to which the VM is pinned, such as V(2-5). Each of its vCPUs gets its own, as long as there are enough.
      vm_numa_nodes:
        type: str
        default: ""
        description: The NUMA nodes to which the VM's memory is bound, such as V(0). Choose O(vm_pinned_cpus) from the same ones.
      vm_hugepages:
        type: str
        description: >-
          The size of the pages that hold the VM's memory, such as V(1GiB). Reserve them on all nodes that may run the VM, with
          C(base_kernel_options).
      vm_mirror:
        type: bool
        default: false
        description:
          - Whether the VM's disks are copied to the second cluster, which C(mirror_sites) describes, so that the VM can start there.
          - The VM must be highly available, and all its disks must be in the first pool. A VM only ever runs in one of the two clusters.
      vm_watchdog:
        type: bool
        default: false
        description: Whether the VM has a watchdog, which resets it when its system hangs.
      vm_rng:
        type: bool
        default: true
        description: Whether the VM has a random number generator.
      vm_vnc:
        type: bool
        description: >-
          Whether the VM has a screen, with VNC on the node's loopback address. By default, new VMs have one, and others stay as they are.
      vm_console_log:
        type: bool
        default: true
        description: Whether the output of the serial console is written to a file on the node.
      vm_restart:
        type: str
        choices: [never, allowed]
        default: never
        description: Whether the VM may be restarted to apply a change that needs it. With V(never), the change takes effect at the next start.
      vm_reuse_disks:
        type: bool
        default: false
        description:
          - Whether a VM that doesn't exist may take the disks that have its name, such as those that a removed VM has left. It is then that VM again,
            and has its backups. Otherwise, such a VM is refused.
      vm_delete_disks:
        type: bool
        default: false
        description: Whether O(vm_state=absent) also moves the VM's disks to the trash of their pool.
      vm_shutdown_timeout:
        type: int
        default: 120
        description: Seconds that the VM has for a clean shutdown.

  vm_images:
    short_description: One image of vm_images
    description: An image for the disks of VMs.
    options:
      url:
        type: str
        description: The URL from which the cluster downloads the image. Needs O(checksum).
      path:
        type: str
        description: The path of the image on the controller.
      checksum:
        type: str
        description: The SHA-256 checksum of the image, as C(sha256:) and 64 hexadecimal digits.
      format:
        type: str
        choices: [qcow2, raw, vmdk, vdi, vpc, vhdx]
        description: The format of the image. The default is V(qcow2) for O(url); otherwise, it is detected.
      preload:
        type: bool
        version_added: 1.1.0
        description:
          - Whether to import the image at once. By default, that happens when the first VM needs it.
          - A controller that lacks the file at O(path) leaves the import to one that has it.

  vm_flavours:
    short_description: One flavour of vm_flavours
    description: A size of VMs. A change of it resizes all that have it.
    version_added: 1.1.0
    options:
      vcpus:
        type: int
        required: true
        description: The number of virtual CPUs.
      memory:
        type: str
        required: true
        description: The memory, with a unit.
