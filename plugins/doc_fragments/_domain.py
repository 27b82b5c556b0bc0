# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options that describe a domain, shared by the modules domain and vm."""

from __future__ import annotations

OPTIONS = r"""
options:
  name: &name
    description: Name of the domain.
    type: str
  uuid: &uuid
    description:
      - UUID of a new domain.
      - By default, it is derived from the name.
    type: str
  title: &title
    description: Short title of the domain.
    type: str
  description: &description
    description: Description of the domain.
    type: str
  vcpus: &vcpus
    description:
      - Number of virtual CPUs. The default is 1.
      - Additional vCPUs, up to O(vcpus_max), are hot-plugged. Those that existed at boot can't be unplugged. An
        emulated Linux guest (without KVM) sees additional vCPUs only after a restart.
    type: int
  vcpus_max: &vcpus_max
    description:
      - Maximum number of virtual CPUs without a restart, in whole sockets if the XML has a CPU topology of its own.
      - The default is twice O(vcpus), at least 4 and at most 240. Each unused vCPU costs the guest about 100 KiB.
    type: int
  memory: &memory
    description:
      - Memory with its unit, such as V(2GiB), in whole MiB. The default is V(1GiB).
      - Additional memory is hot-plugged as a DIMM in steps of 128 MiB, as Linux guests require. Other amounts take
        effect after a restart. Each increase uses one of 16 slots, and the next start frees them.
      - A reduction is requested from the guest's balloon driver at once, and takes full effect at the next start. A
        domain without DIMM slots, as other tools create them, keeps the memory that it had at boot, and its balloon
        holds back the rest.
    type: str
  memory_max: &memory_max
    description:
      - Maximum memory without a restart. The default is four times O(memory), but at most 960 GiB, which 40 address
        bits hold. For a domain that is larger, it is twice O(memory).
      - Unlike the maximum of a balloon, it is not allocated, so it does not count in capacity planning. A Linux guest
        with less than 4 GiB reserves 64 MiB (swiotlb) if its memory could exceed 4 GiB. To avoid that, set this option
        to the value of O(memory). Memory changes then require a restart.
    type: str
  address_bits: &address_bits
    description:
      - Width of the guest's physical addresses, from 40 to 52. The processor of its node must have as many.
      - By default, and with V(0), it is left to QEMU, and raised when O(memory_max) needs more.
    type: int
    version_added: 1.1.0
  cpu_model: &cpu_model
    description:
      - CPU model, which is V(host-model), V(host-passthrough), V(maximum), or a named model such as V(EPYC-Milan).
      - The default is V(host-model) with KVM, and V(maximum) with emulation. Domains that migrate between nodes with
        different CPUs need a named model, unless M(cairn.hci.vm) manages them.
    type: str
  machine: &machine
    description:
      - Machine type. The default is V(q35).
      - A domain keeps its version of the type (V(pc-q35-10.0)) until another type or version is set.
    type: str
  hardware: &hardware
    description:
      - Version of the virtual hardware. The default is V(1), or what O(new_hardware) says. A change needs a restart.
      - With V(1), each vCPU is a socket. With V(2), the vCPUs are the cores of one socket, an I/O thread serves virtio
        and SCSI disks, new virtio NICs have a queue for each vCPU (at most 8), the guest returns free memory to its
        node unless it has O(hugepages), and O(hyperv) includes C(tlbflush) and C(frequencies).
      - V(3), added in 1.2.0, is V(2) with a socket for each vCPU. Unlike V(2), it migrates between Debian 12 and 13.
    type: int
    choices: [1, 2, 3]
    version_added: 1.1.0
  firmware: &firmware
    description:
      - Firmware of the domain. The default is V(bios).
    type: str
    choices: [bios, uefi]
  secure_boot: &secure_boot
    description:
      - Whether UEFI only starts signed systems. The default is V(false).
      - This needs keys in the firmware's variables. Libvirt writes Microsoft's to the file of a new domain. An image in
        O(nvram) must already have them.
    type: bool
  nvram: &nvram
    description:
      - RBD image with the variables of UEFI, as large as the firmware's template. With it, boot entries follow the
        domain to any node.
      - By default, and with an empty dictionary, libvirt keeps them in a file on the node.
    type: dict
    suboptions: &source
      pool:
        description: Ceph pool of the image.
        type: str
      image:
        description: Name of an RBD image.
        type: str
      file:
        description: Path of a file on the node.
        type: path
      ceph_user:
        description: Ceph client for this image, if it differs from the module option O(ceph_user).
        type: str
      ceph_secret_uuid:
        description: Libvirt secret for this image, if it differs from the module option O(ceph_secret_uuid).
        type: str
  tpm: &tpm
    description:
      - Whether the domain has a TPM 2.0. The default is V(false). This requires the packages swtpm and swtpm-tools.
      - Its state, which may hold the keys of disks, is never deleted.
    type: bool
  clock: &clock
    description: What the hardware clock shows, V(utc) or V(localtime). The default is V(utc).
    type: str
  hyperv: &hyperv
    description: Whether the guest finds the interfaces of Microsoft's hypervisor. The default is V(false).
    type: bool
  pinned_cpus: &pinned_cpus
    description:
      - CPUs of the node to which the domain is pinned, such as V(2-5,8). Each of its first vCPUs gets one of
        them.
      - By default, and with an empty string, it runs on all.
    type: str
  numa_nodes: &numa_nodes
    description: NUMA nodes to which the memory is bound, such as V(0). By default, it comes from all.
    type: str
  hugepages: &hugepages
    description:
      - Size of the reserved pages from which the memory comes, such as V(1GiB). By default, it is not reserved.
    type: str
  disks: &disks
    description:
      - Disks of the domain. Disks that are not listed are detached, but their data is kept.
      - The cloud-init seed, CD drives and disks of other types (volumes of a libvirt pool, NBD, iSCSI, NVMe) are left
        alone.
      - For an existing disk, only the name and the options to change are needed.
    type: list
    elements: dict
    suboptions:
      name:
        description:
          - Name that identifies the disk in this list and keeps its place in the guest. A renamed disk is recognized by
            its data.
        type: str
        required: true
      pool:
        description:
          - Pool of O(disks[].image), in Ceph or among those of the role C(pools).
          - The latter decides the format, and only allows the cache modes V(none), its default, and V(directsync).
        type: str
      image:
        description: Name of an RBD image. The node reads the addresses of the monitors from its C(ceph.conf).
        type: str
      file:
        description: Path of a file on the node.
        type: path
      device:
        description: Path of a block device on the node.
        type: path
      ceph_user:
        description: Ceph client for this image, if it differs from the module option O(ceph_user).
        type: str
      ceph_secret_uuid:
        description: Libvirt secret for this image, if it differs from the module option O(ceph_secret_uuid).
        type: str
      format:
        description:
          - Format of the data, V(raw) or V(qcow2).
          - The default is V(qcow2) for a new file whose name ends in C(.qcow2), and V(raw) for all other new disks.
        type: str
      bus:
        description:
          - Bus of the disk, which is V(virtio), V(scsi), V(sata), V(usb) or V(ide) (only with O(machine=pc)). The
            default is V(virtio).
          - A V(sata) disk can't be hot-plugged. Existing disks on other buses can stay there.
        type: str
      cache:
        description:
          - Cache mode of QEMU. The default is V(writeback) for RBD images, V(none) for devices, and V(default) for
            files.
        type: str
        choices: [default, none, writeback, writethrough, directsync, unsafe]
      discard:
        description: Whether blocks that the guest discards are freed in the image. The default is V(true).
        type: bool
      iops:
        description: Maximum number of I/O operations per second. The default is V(0), which means no limit.
        type: int
      bandwidth:
        description: Maximum number of bytes per second, such as V(100MiB). The default is V(0), which means no limit.
        type: str
      boot_order:
        description:
          - Position of the disk in the boot order. V(0) excludes it.
          - The default for the first disk of a new domain is V(1).
          - Not supported for a domain whose XML has a list of boot devices instead.
        type: int
      serial:
        description:
          - Serial number, which the guest sees in C(/dev/disk/by-id).
          - The default is the first 20 characters of O(disks[].name).
        type: str
      readonly:
        description: Whether the disk is read-only for the guest. The default is V(false).
        type: bool
      size:
        description:
          - Size of the image, such as V(20GiB). Set it if M(cairn.hci.rbd_image) may have grown the image while the
            domain was running, so that the guest sees the new size.
          - Sizes smaller than the present one are ignored.
        type: str
      target:
        description: Device name in the XML, as returned by M(cairn.hci.domain_info). Ignored.
        type: str
  nics: &nics
    description:
      - NICs on bridges and libvirt networks. NICs that are not listed are detached. NICs of other types are left alone.
    type: list
    elements: dict
    suboptions:
      name:
        description: Name that identifies the NIC in this list.
        type: str
        required: true
      bridge:
        description: Bridge on the node to connect the NIC to.
        type: str
      network:
        description: Libvirt network to connect the NIC to, instead of O(nics[].bridge).
        type: str
      port:
        description:
          - UUID of the NIC's port in Open vSwitch, if O(nics[].bridge) is a bridge of that. OVN finds the NIC's network
            by it.
          - If the guest is running, a change unplugs the NIC and plugs it in again with the same address.
        type: str
      tap:
        description: Name of the NIC's tap on the node, with at most 15 characters. By default, libvirt chooses one.
        type: str
      vlan:
        description:
          - VLAN ID from 1 to 4094, which is untagged for the guest. The default is V(0), which means no VLAN. Null is
            returned for a trunk without an untagged VLAN.
          - On a Linux bridge, this requires libvirt 11 (Debian 13) and a VLAN-aware bridge.
          - If the guest is running, a change unplugs the NIC and plugs it in again with the same address.
        type: int
      vlans:
        description:
          - IDs of further VLANs, whose packets are tagged for the guest. They need the same as C(vlan).
          - The default is none if C(vlan) is set; otherwise, an existing NIC keeps its VLANs.
        type: list
        elements: int
        version_added: 1.1.0
      mac:
        description:
          - MAC address. By default, an existing NIC keeps its address, and the address of a new one is derived from the
            names of the domain and the NIC.
        type: str
      mtu:
        description: MTU in bytes. The default is V(0), which means the MTU of the bridge.
        type: int
      queues:
        description: Number of queue pairs, for guests with many vCPUs. The default is 1, unless O(hardware=2).
        type: int
      model:
        description: Model of the NIC that the guest sees. The default is V(virtio).
        type: str
      link:
        description: Whether the link is up. The default is V(true).
        type: bool
  pci_devices: &pci_devices
    description:
      - PCI devices of the node to pass through, as addresses such as V(0000:03:00.0). Devices that are not listed are
        removed.
      - The devices must be reserved for guests with M(cairn.hci.pci_device). A running domain gets an additional device
        at once if it has a free PCIe port. Devices are removed at the next start.
    type: list
    elements: str
  usb_devices: &usb_devices
    description:
      - USB devices of the node to pass through, as vendor and product, such as V(0951:1666). They are plugged in and
        unplugged while the domain runs, which also starts without them.
    type: list
    elements: str
  cloud_init: &cloud_init
    description:
      - Cloud-init seed to attach as a read-only virtio disk. See M(cairn.hci.cloud_init_seed).
      - An empty dictionary removes it.
    type: dict
    suboptions: *source
  cdroms: &cdroms
    description:
      - Media of the CD drives, in this order. An empty dictionary is an empty drive.
      - Media are changed in a running domain, too. A new drive requires a restart. A drive that is no longer needed is
        emptied. CD drives that other tools created are left alone.
      - A domain boots from a CD only if no disk has a system.
    type: list
    elements: dict
    suboptions: *source
  console_log: &console_log
    description:
      - Whether to log the serial console, which C(virsh console) opens, to C(/var/log/libvirt/qemu/NAME-console.log).
      - The default is V(true). Virtlogd rotates the file.
    type: bool
  vnc: &vnc
    description:
      - Whether the domain has a VNC display on the node's loopback address. A new domain has one by default.
      - Set an IP address to listen on instead, such as V(0.0.0.0), to allow access from other hosts.
    type: raw
  guest_agent: &guest_agent
    description: Whether the domain has a channel for the QEMU guest agent. The default is V(true).
    type: bool
  watchdog: &watchdog
    description: Whether the domain has a watchdog (i6300esb) that resets it. The default is V(false).
    type: bool
  rng: &rng
    description: Whether the guest gets random numbers from the node. The default is V(true).
    type: bool
  state: &state
    description: Whether the domain should exist. V(absent) shuts down a running guest first.
    type: str
    choices: [present, absent]
    default: present
  power: &power
    description:
      - V(running), V(paused), or V(stopped), which shuts the guest down cleanly and waits for it. By default, the power
        state is not changed.
      - All guests that a task stops are shut down in parallel.
      - V(crashed) and V(suspended) are only returned, and can't be set.
    type: str
    choices: [running, stopped, paused, crashed, suspended]
  restart: &restart
    description:
      - What to do if a change takes effect only after a restart, which is a new start of the domain, not a reboot of
        the guest.
      - V(never) returns C(restart_required). V(allowed) shuts the guest down cleanly and starts it again.
      - V(later) is like V(never), but less memory and all changes of O(nics) wait for the restart, too.
    type: str
    choices: [never, later, allowed]
    default: never
  shutdown_timeout: &shutdown_timeout
    description: Seconds to wait for a clean shutdown.
    type: int
    default: 120
  force_after: &force_after
    description: Whether to power off a guest that does not shut down in time. Otherwise, the module fails.
    type: bool
    default: false
"""
# The same options for each entry of the list.
LIST = r"""
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      uuid: *uuid
      title: *title
      description: *description
      vcpus: *vcpus
      vcpus_max: *vcpus_max
      memory: *memory
      memory_max: *memory_max
      address_bits: *address_bits
      cpu_model: *cpu_model
      machine: *machine
      hardware: *hardware
      firmware: *firmware
      secure_boot: *secure_boot
      nvram: *nvram
      tpm: *tpm
      clock: *clock
      hyperv: *hyperv
      pinned_cpus: *pinned_cpus
      numa_nodes: *numa_nodes
      hugepages: *hugepages
      disks: *disks
      nics: *nics
      pci_devices: *pci_devices
      usb_devices: *usb_devices
      cloud_init: *cloud_init
      cdroms: *cdroms
      console_log: *console_log
      vnc: *vnc
      guest_agent: *guest_agent
      watchdog: *watchdog
      rng: *rng
      state: *state
      power: *power
      restart: *restart
      shutdown_timeout: *shutdown_timeout
      force_after: *force_after
"""
STORAGE = r"""
  ceph_user:
    description: Ceph client that the guests use, without the prefix C(client.).
    type: str
    default: libvirt
  ceph_secret_uuid:
    description:
      - UUID of the libvirt secret with the key of that client.
      - By default, a new disk gets the secret that the node has for that client, and an existing one keeps its own.
    type: str
  domain_type:
    description:
      - V(kvm), V(qemu) (emulation), or V(auto), which means V(kvm) if the CPU and the kernel support it.
      - With V(auto), an existing domain keeps its type.
    type: str
    choices: [auto, kvm, qemu]
    default: auto
  new_hardware:
    description:
      - By name, the O(hardware) that a domain gets if this task creates it. Existing domains keep theirs.
    type: dict
    version_added: 1.1.0
"""


def options(plural: str, text: str, flat: str, more: str) -> str:
    """Return the documentation of all options: of one object, of the list called `plural`, and the common ones.

    `flat` defines the options that only one of the modules has, with anchors; `more` repeats them for the list.
    """
    listed = f"  {plural}:\n    description: {text}"
    return OPTIONS.rstrip() + flat.rstrip() + "\n" + listed + LIST.rstrip() + more.rstrip() + STORAGE


class ModuleDocFragment:
    """Use as C(cairn.hci._domain) or C(cairn.hci._domain.vm)."""

    DOCUMENTATION: str = options(
        "domains",
        "List of domains to manage in one call, each with the options above. Mutually exclusive with O(name).",
        """
  autostart: &autostart
    description:
      - Whether the domain starts when the node boots. By default, this is not changed, and off for new domains.
    type: bool
  changed: &changed
    description: Returned by this module. Ignored, so that returned values can be passed back.
    type: bool
  restart_required: &restart_required
    description: Returned by M(cairn.hci.domain_info). Ignored.
    type: bool
  restart_fields: &restart_fields
    description: Returned by M(cairn.hci.domain_info). Ignored.
    type: list
    elements: str
  xml: &xml
    description: Returned by M(cairn.hci.domain_info). Ignored.
    type: str
""",
        """
      autostart: *autostart
      domain_type:
        description: Type of an existing domain, if it differs from the module option O(domain_type).
        type: str
      changed: *changed
      restart_required: *restart_required
      restart_fields: *restart_fields
      xml: *xml
""",
    )
    VM: str = options(
        "vms",
        "List of VMs to manage in one call, each with the options above. Mutually exclusive with O(name).",
        """
  nodes: &nodes
    description: Nodes that may run the VM. By default, all nodes may.
    type: list
    elements: str
  disks_on: &disks_on
    description:
      - The node that has the VM's disks, if any of them is in a pool that other nodes don't reach.
      - The VM then only starts there, and doesn't fail over. A live migration takes the disks along.
      - For a running VM, the node on which it runs counts instead.
    type: str
  pair: &pair
    description:
      - The two nodes that have the VM's disks, if any of them is in a mirrored pool. The VM only runs on these.
      - A new VM starts on the first. From then on, the pool's records decide, and not this option.
    type: list
    elements: str
  prefer: &prefer
    description: Nodes on which the VM should start if possible, the most preferred first.
    type: list
    elements: str
    default: []
  priority: &priority
    description: Priority of the VM if there is not enough room for all. VMs with a higher number are kept running.
    type: int
    default: 0
  apart: &apart
    description: Anti-affinity labels. VMs that share a label run on different nodes. See O(affinity_strict).
    type: list
    elements: str
    default: []
  apart_by: &apart_by
    description: Whether O(apart) refers to nodes or to failure domains.
    type: str
    choices: [node, domain]
    default: node
  together: &together
    description: Affinity labels. VMs that share a label run on the same node. See O(affinity_strict).
    type: list
    elements: str
    default: []
  affinity_strict: &affinity_strict
    description: Whether to stop the VM if its labels can't be respected. By default, it keeps running.
    type: bool
    default: false
  balance: &balance
    description: Whether balancing may migrate the VM.
    type: bool
    default: true
    version_added: 2.0.0
  start_after: &start_after
    description: VMs to start before this one, if both need to be started.
    type: list
    elements: str
    default: []
  guest_shutdown: &guest_shutdown
    description: What to do after the guest has shut itself down.
    type: str
    choices: [stop, restart]
    default: stop
""",
        """
      nodes: *nodes
      disks_on: *disks_on
      pair: *pair
      prefer: *prefer
      priority: *priority
      apart: *apart
      apart_by: *apart_by
      together: *together
      affinity_strict: *affinity_strict
      balance: *balance
      start_after: *start_after
      guest_shutdown: *guest_shutdown
""",
    )
