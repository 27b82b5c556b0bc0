---
minor_changes:
  - lab - With C(LAB_DRIVER=uml), nodes run Debian's User Mode Linux, and have LVM, VLANs, bonds and AppArmor on any machine.
  - lab - The VMs of C(make demo) have the CPU model Nehalem, which libvirt checks as it does with KVM. Those of a running demo get it at their next start.
  - C(make test) takes a third of the time. Its other checks are in C(make test-wide), and C(make test-changed) selects the suites for a change.
