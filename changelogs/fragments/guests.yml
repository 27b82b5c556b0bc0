---
minor_changes:
  - vm/import.yml - names the settings that it doesn't carry over, before the old machine is shut down.
  - vm/import.yml - imports appliances with gzipped or split disks, folders and CDs, and exports of oVirt and XenCenter.
  - vm/import.yml - ``source_vm`` chooses one of several machines in an appliance, and ``boot_disk`` the disk to boot from.
  - vm/import.yml - keeps Secure Boot and the TPM device, and imports libvirt's pool volumes and Proxmox's passed-through disks.
  - cairn.hci.appliance_info - has the option ``name``, and returns ``cdroms`` and ``notes``.
  - cairn.hci.rbd_import - has the option ``pieces`` for gzipped and split disks.
bugfixes:
  - vm/import.yml - boots from the disk that the OVF names, and keeps a disconnected interface disconnected.
  - vm/import.yml - verifies each line of a manifest, also those of OpenSSL 3.
  - vm/import.yml - reads all of a VirtualBox VHD and no more than the disk of a fixed VHD, and refuses truncated VHD and VHDX files.
  - vm/import.yml - refuses encrypted and shared disks, hibernated machines and Proxmox's VLAN trunks before the shutdown.
  - vm/import.yml - keeps the memory of a ballooned guest, UEFI from a ROM or from oVirt, and the clock of older Windows.
  - vm - cloud images without bash get a working login. The seeds of existing VMs are rewritten once, which restarts nothing.
  - vm - a static IPv6 gateway works with cloud-init 22.
