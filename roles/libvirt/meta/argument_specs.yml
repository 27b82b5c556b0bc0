---
argument_specs:
  main:
    short_description: Configure libvirt
    description:
      - Configures libvirt so that nodes can only connect to each other with mutual TLS, and gives it the key for the VMs' disks.
    options:
      libvirt_guests:
        type: bool
        default: true
        version_added: 1.2.0
        description: Whether the cluster runs VMs. With V(false), it only serves storage, VMs are refused, and the console offers nothing for them.
      libvirt_domain_type:
        type: str
        choices: [auto, kvm, qemu]
        default: auto
        description:
          - How the node runs VMs. V(kvm) uses hardware virtualization. V(qemu) emulates the processor, which is slow.
          - V(auto) uses V(kvm) if the processor supports it (C(vmx) or C(svm)) and C(/dev/kvm) exists. It never changes an existing VM to V(qemu).
          - Nodes that take over each other's VMs must all have the same type. A witness may differ.
      libvirt_reserved_memory:
        type: str
        default: 2GiB
        description:
          - Memory to reserve for the node itself, with a unit. VMs get the rest, minus 1.2 times the memory of the OSDs, and minus huge pages.
          - With the default, the node also keeps 2 % of its memory, and up to 5 GiB for a monitor. Any other value includes these.
      libvirt_cpu_overcommit:
        type: float
        default: 4.0
        description: The maximum number of virtual CPUs per processor core, counting all VMs of the node.
      libvirt_memory_overcommit:
        type: float
        default: 1.0
        version_added: 1.1.0
        description:
          - How many times the memory that a node has for VMs may be promised to them, from 1 to 4. Reserves and huge pages count once.
          - If its VMs use more than there is, the kernel kills one of them. See C(docs/handbook/vms/sizes.md).
      libvirt_shutdown_timeout:
        type: int
        default: 120
        description: Seconds that all guests of a node together have to shut down when the node does.
      libvirt_trash_days:
        type: int
        default: 0
        version_added: 2.0.0
        description:
          - Days after which the nodes delete a disk or image in the trash for good, also one that is there already. With V(0), nothing expires.
          - Set it for all nodes alike, because each of them empties the shared pools.
