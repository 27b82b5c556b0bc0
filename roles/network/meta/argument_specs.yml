---
argument_specs:
  main:
    short_description: Configure the bridges, bonds, VLANs, storage network and overlays of a node
    description:
      - Configures systemd-networkd in one transaction. The node rolls it back unless the controller confirms it over a new connection.
      - One node changes first. When it can be reached again, the others follow, all at once.
      - Nodes whose links are used by a running cluster are skipped. C(site.yml) changes them afterwards. In a playbook of your own,
        import C(cairn.hci.steps.network) after the play with this role.
      - Links that you no longer declare are kept. To remove them, list them in O(network_absent).
    options:
      network_bridges:
        type: dict
        default: {}
        description:
          - The Linux bridges to which VMs are connected, by name.
          - Each value has the options of the entry point C(network_bridges). All are optional.
      network_bonds:
        type: dict
        default: {}
        description:
          - Bonds of several interfaces, by name, for use as a port in O(network_bridges) or as the interface of O(network_storage).
          - Each value has the options of the entry point C(network_bonds).
      network_vlans:
        type: dict
        default: {}
        description:
          - VLANs of an interface, by name, for use as a port in O(network_bridges) or as the interface of O(network_storage). With them,
            one network card can carry several networks.
          - Each value has the options of the entry point C(network_vlans).
      network_storage:
        type: dict
        description: The network for Ceph, live migration and overlays. By default, they use the management network.
        options:
          interface:
            type: str
            required: true
            description: An interface, a bond from O(network_bonds), a VLAN from O(network_vlans) or a bridge from O(network_bridges).
          cidr:
            type: str
            required: true
            description: The address range, such as C(10.10.0.0/24).
          mtu:
            type: int
            description: The MTU in bytes, such as 9000. If unset, it isn't changed.
      network_storage_address:
        type: str
        description:
          - The node's address in the storage network. By default, a node keeps the address that it has, and a new node gets the first
            free one. It can't be changed in a running cluster.
      network_cluster:
        type: dict
        version_added: 1.1.0
        description:
          - A further network on which the OSDs copy data to each other, Ceph's C(cluster_network). By default, they use O(network_storage).
          - Nodes without OSDs can do without it.
          - It can be added to a running cluster, but neither changed nor removed. It doesn't work with storage VMs.
        options:
          interface:
            type: str
            required: true
            description: An interface, a bond from O(network_bonds), a VLAN from O(network_vlans) or a bridge from O(network_bridges).
          cidr:
            type: str
            required: true
            description: The address range, such as C(10.10.1.0/24).
          mtu:
            type: int
            description: The MTU in bytes, such as 9000. If unset, it isn't changed.
      network_cluster_address:
        type: str
        version_added: 1.1.0
        description:
          - The node's address in O(network_cluster). By default, a node keeps the one that it has, and a new node gets the same place in
            the range as in the storage network.
      network_overlays:
        type: dict
        default: {}
        description:
          - Bridges that span all nodes, by name. They use VXLAN over the storage network.
          - Each value has the options of the entry point C(network_overlays).
      network_isolated:
        type: dict
        default: {}
        description:
          - Networks for VMs only, by name. Each spans all nodes and has DHCP and DNS. Different networks may use the same addresses.
          - They need Debian 13, and use OVN over the storage network. Without any, OVN isn't installed.
          - Each value has the options of the entry point C(network_isolated).
      network_routers:
        type: dict
        default: {}
        description:
          - Routers between the networks in O(network_isolated) and to the outside, by name.
          - Each value has the options of the entry point C(network_routers).
      network_security_groups:
        type: dict
        default: {}
        description:
          - Security groups of VMs, by name. Whatever a group of a VM doesn't allow can't reach the VM.
          - Each value has the options of the entry point C(network_security_groups).
      network_balancers:
        type: dict
        default: {}
        description:
          - Load balancers for VMs in O(network_isolated), by name. VMs that don't respond get no connections.
          - Each value has the options of the entry point C(network_balancers).
      network_bgp:
        type: dict
        description:
          - How your own routers learn the routes to the ranges without NAT, which are those with C(nat=false) and global IPv6 ranges.
            Every node announces them over BGP, with the address of the VMs' router as the next hop, and learns nothing.
        options:
          asn:
            type: int
            required: true
            description: The number of the cluster's autonomous system, such as 65010.
          neighbors:
            type: list
            elements: dict
            required: true
            description: Your own routers.
            options:
              address:
                type: str
                required: true
                description: The address of the router.
              asn:
                type: int
                required: true
                description: The number of its autonomous system.
              password:
                type: str
                no_log: true
                description: The password of the sessions, as set on the router.
      network_evpn:
        type: dict
        version_added: 1.2.0
        description: How the overlays with C(evpn=true) reach machines outside the cluster. It needs Debian 13, and a storage network with IPv4.
        options:
          asn:
            type: int
            required: true
            description: The number of the cluster's autonomous system, such as 65010. O(network_bgp) must have the same.
          reflectors:
            type: list
            elements: str
            description: The nodes that have sessions with the neighbors, and reflect all routes. The default is those with a monitor or with etcd.
          neighbors:
            type: list
            elements: dict
            default: []
            description: The switches, routers or hosts outside the cluster that speak EVPN.
            options:
              address:
                type: str
                required: true
                description: The IPv4 address of the neighbor.
              asn:
                type: int
                required: true
                description: The number of its autonomous system, which may be the cluster's.
              password:
                type: str
                no_log: true
                description: The password of the sessions, as set on the neighbor.
          endpoints:
            type: list
            elements: str
            default: []
            description: The addresses or ranges from which tunnels are accepted, besides the storage network and the neighbors.
      network_dns:
        type: dict
        description: A DNS zone with the names and addresses of all VMs and nodes, for everybody. By default, there is none.
        options:
          zone:
            type: str
            required: true
            description:
              - The zone, such as C(vms.example.com). Delegate it to the nodes, which are its name servers.
              - Don't use a domain that has other names, because the nodes don't know them.
          secondaries:
            type: list
            elements: str
            default: []
            description: The addresses of your own name servers that may transfer the zone. They are notified of each change.
      network_absent:
        type: list
        elements: str
        default: []
        version_added: 1.2.0
        description:
          - Names of bridges, bonds, VLANs and overlays to remove from the node. They must not be declared any more.
          - One with a VM, an address or a route is refused. One that the collection did not create is kept, with a warning.
      network_firewall:
        type: dict
        version_added: 2.0.0
        description:
          - Who may reach our ports, besides the cluster's own machines. Each option lists addresses, networks or ranges.
          - C(docs/handbook/setup/firewalls.md) has the ports. Others stay as they are.
        options:
          admin:
            type: list
            elements: str
            description: The only networks that reach SSH and the console. By default, anybody does. The nodes and the manager always do.
          ceph:
            type: list
            elements: str
            description:
              The clients of Ceph outside the cluster, and the nodes of a second cluster. If the storage network has no guests, the default is all that is
              routed into it, as long as C(services_clients) or C(ceph_keys) has a key, there is a second cluster, or Ceph was adopted.
          dns:
            type: list
            elements: str
            description: The only networks that can ask for the names of VMs. By default, anybody can.
          exporters:
            type: list
            elements: str
            description: Your own Prometheus. Without a manager, the default is anybody with a certificate.
          moves:
            type: list
            elements: str
            description: The only networks from which other clusters can send VMs. By default, anybody with a ticket can.
          rpcbind:
            type: list
            elements: str
            description: Other machines that use NFS 3 with the nodes, if these have pools or backups on NFS.
          s3:
            type: list
            elements: str
            description: The only networks that reach S3. By default, anybody does.
          time:
            type: list
            elements: str
            description: Other machines that get their time from the nodes.
          ups:
            type: list
            elements: str
            description: Other machines that ask the nodes for the state of a UPS.
      network_trusted_vms:
        type: list
        elements: str
        default: []
        version_added: 2.0.0
        description:
          - The VMs that may use the addresses of the cluster's own machines, as the manager and the storage VMs may. No other guest can.
          - List a VM that is the server of a pool or of backups on NFS, or a firewall that bridges the nodes' traffic.
      network_rollback_timeout:
        type: int
        default: 60
        description: Seconds until a node rolls back a network change that isn't confirmed. At least 20.
      network_one_by_one:
        type: bool
        default: true
        description:
          - Whether the nodes of a running cluster change their network one at a time. Each is drained and leaves the cluster first, and
            everything else must be healthy.
          - V(false) changes all nodes at once, which may stop guests. Use it to repair a network that keeps the cluster from being healthy.

  network_bridges:
    short_description: One bridge of network_bridges
    description: A Linux bridge.
    options:
      ports:
        type: list
        elements: str
        description: The uplinks (interfaces, bonds or VLANs). Without any, the bridge only connects VMs on the same node.
      vlan_aware:
        type: bool
        default: false
        description: Whether VMs on the bridge can use VLANs.
      mtu:
        type: int
        description: The MTU of the bridge and its ports, in bytes. If unset, it isn't changed.
      addresses:
        type: list
        elements: str
        description:
          - The node's addresses on the bridge. Each is an address with prefix length, V(dhcp), V(auto) (IPv6) or V(keep).
          - By default, the bridge takes over the addresses and routes of its ports. C([]) means no address.
      gateway:
        type: raw
        description: The default gateway, as an address or a list with one address per family.
      dns:
        type: list
        elements: str
        description: The addresses of the name servers.
      cidr:
        type: str
        description: The address range for VMs. The default is the node's own network on the bridge.
      pool:
        type: raw
        version_added: 1.1.0
        description:
          - The addresses that new VMs get, such as C(192.0.2.100-192.0.2.199). A range, a network, an address, or a list of those, inside C(cidr).
          - Each interface without an address gets a free one and keeps it. No DHCP server may assign them. It needs netaddr on the controller.

  network_bonds:
    short_description: One bond of network_bonds
    description: A bond of several interfaces. It takes over the addresses of its ports, unless it is a port of a bridge.
    options:
      ports:
        type: list
        elements: str
        required: true
        description: The interfaces, at least one.
      mode:
        type: str
        choices: [active-backup, 802.3ad, balance-xor, balance-rr, balance-tlb, balance-alb, broadcast]
        default: active-backup
        description:
          - The bonding mode. V(active-backup), V(balance-tlb) and V(balance-alb) need no support from the switches.
          - V(802.3ad) needs LACP on the switch. The others need a static port group.
      mtu:
        type: int
        description: The MTU in bytes. You can omit it if the bridge or storage network on the bond sets one.
      miimon:
        type: int
        default: 100
        description: How often the links are checked, in milliseconds, from 10 to 10000. Interfaces without a link aren't used.
      lacp_rate:
        type: str
        choices: [slow, fast]
        description: The rate at which LACP packets are requested, every 30 seconds or every second. For V(802.3ad).
      hash_policy:
        type: str
        choices: [layer2, layer3+4, layer2+3, encap2+3, encap3+4, vlan+srcmac]
        description: The packet headers that determine which interface is used. For V(802.3ad), V(balance-xor) and V(balance-tlb).
      primary:
        type: str
        description: The interface to use whenever it is up. For V(active-backup), V(balance-tlb) and V(balance-alb).

  network_vlans:
    short_description: One VLAN of network_vlans
    description: A VLAN of an interface. Its MTU is that of the bridge or storage network that uses it.
    options:
      interface:
        type: str
        required: true
        description:
          - The interface, a bond from C(network_bonds) or a bridge from C(network_bridges).
          - If the interface is a port of a bridge or bond, use that bridge or bond.
          - On a bridge without C(vlan_aware), VMs can send packets into the VLAN.
      vlan:
        type: int
        required: true
        description: The VLAN ID, from 1 to 4094.

  network_overlays:
    short_description: One overlay of network_overlays
    description: A bridge that spans all nodes, through VXLAN over the storage network.
    options:
      vni:
        type: int
        required: true
        description: The VXLAN network identifier, from 1 to 16777215.
      mtu:
        type: int
        description: The MTU in bytes. The default is 50 less than the MTU of the storage network.
      evpn:
        type: bool
        default: false
        version_added: 1.2.0
        description: Whether the overlay extends to the neighbors in C(network_evpn).
      route_target:
        type: str
        version_added: 1.2.0
        description: The route target for EVPN, which all ends must share. The default is the cluster's C(asn) and the C(vni), such as C(65010:100).

  network_isolated:
    short_description: One network of network_isolated
    description: A network that only VMs are connected to.
    options:
      cidr:
        type: raw
        required: true
        description:
          - The address range, such as C(10.1.0.0/24), or a list with one range per family. The first and the last address are reserved.
          - In the second range, each VM has the same host number as in the first.
      router:
        type: str
        description: The router from C(network_routers). Without one, the VMs only reach each other.
      dns:
        type: list
        elements: str
        description: The name servers for everything but the names of VMs. The default is those of the router's uplink.
      mtu:
        type: int
        description:
          - The MTU in bytes. The maximum is 58 less than the MTU of the storage network, or 78 if that has IPv6.
          - The default is the maximum, but not more than the MTU of the router's uplink.

  network_routers:
    short_description: One router of network_routers
    description: A router that connects isolated networks. If its node fails, another node takes over.
    options:
      uplink:
        type: str
        required: true
        description: The bridge from C(network_bridges) that leads outside.
      address:
        type: raw
        required: true
        description: The router's address on the uplink, or a list with one per family. Others need a prefix if no node has an address there.
      gateway:
        type: raw
        description: The next router, or a list with one per family. The default is the nodes' gateway on the uplink. An empty list means none.
      nat:
        type: bool
        default: true
        description:
          - Whether VMs use the router's address outside. V(false) is for ranges that are routed to the router's address.
          - IPv6 ranges are only translated if they are private (C(fc00::/7)).

  network_security_groups:
    short_description: One security group of network_security_groups
    description: A group of VMs with the same protection.
    options:
      allow:
        type: list
        elements: raw
        default: []
        description:
          - What can reach the VMs. Each entry is a port such as C(tcp/80), C(udp/5000-5010), C(tcp), C(icmp) or C(all).
          - >-
            To name a source, write C({port: tcp/5432, from: web}). The source is a security group, a network, an address, or
            a range such as C(192.0.2.0/24) or C(192.0.2.50-192.0.2.59).
          - Answers to the VMs are always allowed.
      send:
        type: list
        elements: raw
        version_added: 1.1.0
        description:
          - >-
            What the VMs can send besides answers, such as C([udp/53, {port: tcp/5432, to: db}]). The entries are like those of C(allow), with a
            destination in C(to).
          - A VM can send everything unless one of its groups has this option. It implies C(antispoofing).
      antispoofing:
        type: bool
        default: false
        description:
          - Whether the VMs can only send from their own MAC and IP addresses. In isolated networks, that is always so.
          - Leave it off for VMs that share an address (keepalived) or have guests of their own. For a running VM, a change takes effect at its
            next start.

  network_balancers:
    short_description: One load balancer of network_balancers
    description: An address that several VMs share.
    options:
      address:
        type: str
        required: true
        description: The address, in the network of the router's uplink.
      port:
        type: str
        required: true
        description: The port, such as C(tcp/80). The VMs use the same one.
      vms:
        type: list
        elements: str
        required: true
        description: The VMs, all behind the same router.
