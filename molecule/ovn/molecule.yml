---
# Tests that need a separate kernel on each node: Open vSwitch, in a cluster whose storage network is a VLAN.
platforms: []
