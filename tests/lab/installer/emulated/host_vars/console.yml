---
vm_vcpus: 1 # An emulated node has no more.
