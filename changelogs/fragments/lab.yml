---
minor_changes:
  - lab - With ``LAB_DRIVER=uml``, nodes run Debian's User Mode Linux, and have LVM, VLANs, bonds and AppArmor on any machine.
  - lab - The VMs of ``make demo`` have the CPU model Nehalem, which libvirt checks as it does with KVM. Those of a running demo get it at their next start.
  - lab - ``make test`` takes less than half as long. Its other checks are in ``make test-wide``, and ``make test-changed`` selects the suites for a change.
  - ha - ``ha_start_timeout`` gives slow nodes more than 120 s to start a VM, also as the target of a live migration.
