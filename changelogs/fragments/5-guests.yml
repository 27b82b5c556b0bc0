---
minor_changes:
  - vm/import.yml - Names the settings that it doesn't carry over, before the old machine is shut down.
  - vm/import.yml - Imports appliances with gzipped or split disks, folders and CDs, and exports of oVirt and XenCenter.
  - vm/import.yml - ``source_vm`` chooses one of several machines in an appliance, and ``boot_disk`` the disk to boot from.
  - vm/import.yml - Keeps Secure Boot and the TPM device, and imports libvirt's pool volumes and Proxmox's passed-through disks.
  - site.yml - Doesn't wait for a login to a VM that ran all along, or that has neither ``vm_image`` nor ``ansible_host``.
  - appliance_info - Has the option ``name``, and returns ``cdroms`` and ``notes``.
  - rbd_import - Has the option ``pieces`` for gzipped and split disks.
bugfixes:
  - vm/import.yml - Reads all of a VirtualBox VHD and no more than the disk of a fixed VHD, and refuses truncated VHD and VHDX files.
  - vm/import.yml - Verifies each line of a manifest, also those of OpenSSL 3.
  - vm/import.yml - Boots from the disk that the OVF names, and keeps a disconnected interface disconnected.
  - vm/import.yml - Keeps the memory of a ballooned guest, UEFI from a ROM or from oVirt, and the clock of older Windows.
  - vm - Cloud images without bash get a working login. The seeds of existing VMs are rewritten once, which restarts nothing.
  - vm - A static IPv6 gateway works with cloud-init 22.
  - site.yml - Check mode predicts the removal of a running VM with its disks, instead of refusing it.
