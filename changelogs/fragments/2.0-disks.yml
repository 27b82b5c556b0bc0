---
breaking_changes:
  - vm - If lines of ``vm_disks`` without a name could mean other disks after an edit, or a new one would get a detached disk, the run refuses,
    and prints the list with names. Paste it into the inventory. The same holds for several lines of ``vm_nics`` in one network.
  - vm - A lost disk, TPM or set of UEFI variables is no longer created again. Its VM is left alone and named. Restore it, or ask for an empty one
    with ``site.yml -e empty_disks=web1.disk1``.
  - vm - An address that a VM outside the inventory still has is refused for others. The first ``site.yml`` notes the addresses and disks of all
    declared VMs, and restarts none for that.
  - storage_vm - A disk that ``ceph_osd_devices`` no longer matches stays in its storage VM, so that its OSD survives the next start. To take it out,
    follow "Remove a disk" on the handbook's page about storage VMs. A storage VM that still has disks can't be removed.
bugfixes:
  - vm - Deleting a line from the middle of ``vm_disks`` no longer grows the unwanted disk and unplugs the wanted one.
  - vm - If Ceph or etcd doesn't answer when a run begins, that run leaves the VMs alone instead of taking their disks for new ones.
