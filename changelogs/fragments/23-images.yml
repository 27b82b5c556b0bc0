---
minor_changes:
  - >-
    playbooks/vm/import.yml - Imports VMs from VMware, Proxmox VE, libvirt and disk images. They start within seconds, and their disks are copied
    while they run.
  - playbooks/vm/export.yml - Writes a running VM to an OVA, qcow2 or raw files.
  - vm - A disk whose ``pool`` changes in the inventory moves there while the VM runs. So do the disks of a node's own VM when it joins the cluster.
  - vm_images - Images can also have the formats VMDK, VDI, VHD and VHDX.
  - vm - ``vm_nics[].link`` connects or disconnects an interface.
bugfixes:
  - playbooks/vm/import.yml - A truncated qcow2, VMDK or VDI image is refused. Its missing part was read as zeros.
  - playbooks/vm/import.yml - LUNs of libvirt and logical disks of OVF are imported, and a machine without disks is refused.
  - playbooks/vm/import.yml - The boot disk comes first, as set by ``bootdisk`` in Proxmox or the boot order in libvirt.
  - >-
    playbooks/vm/import.yml - Interfaces keep their VLAN from libvirt and their MAC address from VirtualBox, and disconnected ones stay so.
    Different networks are only joined on request.
  - playbooks/vm/import.yml - An OVF with several deployment sizes gets its default one. An empty disk without a fixed size is refused.
  - playbooks/vm/export.yml - An OVA has the VM's MAC addresses, and describes a VM whose clock shows local time as Windows.
