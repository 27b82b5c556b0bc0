---
security_fixes:
  - >-
    No guest can take the IP or MAC address of a node, a BMC, a storage server or the manager any more. Before, root in any VM could draw their
    traffic to itself. site.yml adds the rules without a restart of a VM. Routers and firewalls in VMs keep working.
  - Overlays and isolated networks only take tunnels from the nodes, also in a cluster with one network.
  - A security group that protects a VM outside the inventory can't be renamed or removed. That VM was cut off, or left wide open.
major_changes:
  - >-
    The nodes and the manager have a firewall. Each of our ports only answers those who need it, and other ports stay as they are.
    ``network_firewall.admin`` narrows SSH and the console to your networks, and a change that locks you out is rolled back.
breaking_changes:
  - >-
    Before the upgrade, list in ``network_firewall`` the other machines that use our ports: ``exporters`` for a Prometheus beside the manager's,
    ``ups`` and ``time`` for clients of the nodes' NUT and chrony, and ``ceph`` for clients of Ceph. Those of ``services_clients`` and ``ceph_keys``
    need no entry if the storage network has no guests. libvirt only answers the nodes, so connect by ``qemu+ssh://``. site.yml names the machines
    that are connected and lose access.
  - >-
    If guests share the storage network, ``network_firewall.ceph`` also needs the clients of an adopted Ceph, and the nodes of a second cluster that
    ``mirror_sites`` doesn't list. With pools or backups on NFS, rpcbind only answers the nodes, those servers, and ``network_firewall.rpcbind``.
  - >-
    If a VM of the cluster is the server of an NFS or SAN pool or of backups on NFS, or bridges the nodes' own traffic, list it in
    ``network_trusted_vms``. site.yml asks for that if the VM has the server's name or address.
  - If guests share the storage network, no node can be added while another one is left out of the inventory. Bring that back, or remove it, first.
  - The service ``cairn-ovn-tunnels`` and the table ``cairn_ovn`` are gone. ``cairn-protection`` and ``cairn_firewall`` do their work.
