---
network_bridges: {}
network_bonds: {}
network_vlans: {}
network_overlays: {}
network_absent: []
network_isolated: {}
network_routers: {}
network_security_groups: {}
network_balancers: {}
network_trusted_vms: []
network_rollback_timeout: 60
network_one_by_one: true
