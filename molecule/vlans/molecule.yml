---
# Tests that need a separate kernel on each node: bonds and VLANs, and for test-pci PCI devices and KVM. Ceph is left out, because it
# alone would keep two cores busy; the scenarios kernel and ovn run it over such a network.
platforms: []
ansible:
  env:
    ANSIBLE_RUN_TAGS: base,network
