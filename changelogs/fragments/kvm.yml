---
minor_changes:
  - vm, domain - Hardware 3 is hardware 2 with a socket for each vCPU. The role gives it to new VMs while a node has Debian 12. Other VMs keep theirs.
    Desktop editions of Windows use only two sockets, so ``site.yml`` and the import warn of a new Windows with more vCPUs.
  - vm, domain - New domains can't sleep or hibernate.
bugfixes:
  - >-
    upgrade.yml - VMs with hardware 2 can't migrate between Debian 12 and 13, so the upgrade stopped halfway. It now names them before it changes
    anything; they need ``vm_hardware`` 3 and a restart. Drains and migrations refuse such moves beforehand.
  - vm - On Debian 13, Pacemaker was not told which nodes lack CPU features of a running VM with hardware 2, and moves to them were not refused.
  - libvirt - With KVM, AppArmor kept a running VM from getting its first virtio interface.
  - ha - A guest that goes to sleep is woken. It counted as healthy, and a stop cut its power.
  - ha - If the source of a migration was lost just after the switch, the guest's next pause restarted it.
  - ha - A VM with a disk that lacks the feature ``exclusive-lock`` could not start.
  - mirror - While the second cluster was away, the loss of one node could keep mirrored VMs from failing over.
  - mirror - After a disk was added, a VM could not be taken over until that disk had arrived. A disk that arrived after a takeover stopped the VM.
  - mirror - A VM that started during a long round of copies was copied as if it were off, and one that migrated ended the round.
