---
# OSDs in storage VMs with passed-through disks, on three emulated nodes.
platforms: []
