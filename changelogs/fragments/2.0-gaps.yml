---
bugfixes:
  - vm - A VM of one node that QEMU stops with an internal error is restarted there, also without Pacemaker.
  - vm - With ``vm_from`` left in the inventory, a VM that has lost only some of its volumes is left alone and named,
    and no longer fails the run for all others.
  - The command ``cairn status`` only says "Everything runs" if all VMs do.
  - manager - The console names a lost disk also for a VM that runs or is meant to be off, and a lost TPM.
  - libvirt - The first run no longer fails if libvirtd ends for idleness at the moment of its reload.
  - A run that ended while it was connecting to a node again could leave the cluster's lock taken for good.
