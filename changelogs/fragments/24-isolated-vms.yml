---
major_changes:
  - >-
    network - Isolated networks span all nodes, with DHCP, DNS, routers, NAT, floating addresses and load balancers. They are declared with
    ``network_isolated``, ``network_routers`` and ``network_balancers``, use OVN, and need Debian 13. Clusters without them don't change.
minor_changes:
  - ovn_network - The new module configures them in OVN.
  - role vm - VMs can have interfaces in isolated networks (``vm_nics.network``), with an address for others (``floating``).
  - isolated_vms - The new vars plugin reaches VMs in isolated networks through a node, in any playbook.
  - ovn_info - The new module returns the addresses of VMs in isolated networks, and the node of each router.
  - domain, vm - The new option ``nics.port`` connects a NIC to Open vSwitch.
  - manager - The console, the API and the command line show isolated networks, floating addresses and security groups.
  - Security groups (``network_security_groups``) say what can reach a VM, on bridges as well as in isolated networks.
  - The nodes can serve a DNS zone with the names of all VMs and nodes (``network_dns``).
  - playbooks/trace.yml - New playbook that says in words whether a packet would reach a VM, and what stops it.
  - >-
    network - The nodes announce isolated networks to the site's routers over BGP, with the new variable ``network_bgp``: all ranges
    that no router translates, so also global IPv6 ranges behind a router with NAT.
