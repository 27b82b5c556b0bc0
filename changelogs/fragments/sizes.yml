---
minor_changes:
  - role vm - New VMs get version 2 of the virtual hardware, with vCPUs as cores of one socket, an I/O thread, a network queue for each vCPU,
    free page reporting and more Hyper-V interfaces. Existing VMs keep theirs until you set ``vm_hardware``.
  - role vm - New VMs with Secure Boot get Microsoft's certificates of 2023 if a node runs Debian 13. Existing ones get them with
    ``vm_secure_boot_update``.
  - domain, vm - New options ``hardware``, ``new_hardware`` and ``address_bits``.
  - role libvirt - Nodes keep more memory from VMs, as Ceph advises, and huge pages only count for the VMs that use them. An existing cluster
    whose VMs don't fit into the rest gets a warning, and keeps its room.
  - role ceph - A new pool that is the first on its disks gets about 100 placement groups for each OSD. For an existing pool with far fewer,
    the plan says what to set.
bugfixes:
  - domain, vm - A VM with 241 GiB of memory or more starts. The default of ``memory_max`` ends at 960 GiB, and larger VMs get more address bits.
  - domain, vm - Memory that a guest with 62 GiB or more can't add while it runs waits for its next start.
  - domain, vm - A VM whose memory has grown to exactly its maximum starts again. For one that has grown with an earlier release, raise
    ``vm_memory_max``.
  - role libvirt - VMs with huge pages of another size than the kernel's default start.
  - role vm - New Debian 12 guests use memory that is added while they run.
  - role ceph - A pool without the autoscaler keeps its placement groups unless the inventory sets ``pg_num``.
