---
major_changes:
  - network - A bridge can have a ``pool`` of IPv4 or IPv6 addresses. A new VM gets a free one and keeps it,
    and Ansible reaches it there.
minor_changes:
  - network, services - Security groups and NFS exports take ranges, such as ``192.0.2.50-192.0.2.59``.
  - network - ``send`` in a security group limits what its VMs can send, on bridges and in isolated networks.
  - vm - ``mac`` can be written as switches print it, such as ``5254.0012.3456``.
  - Pools, ranges and these MAC addresses need netaddr on the controller, which ``requirements.txt`` installs.
    Other inventories work without it.
  - manager - The form for a new VM has a field for its address. If that is empty, the VM gets one from the pool,
    or by DHCP. The console no longer proposes the address after the highest one, which could be somebody else's.
  - cloud_init_seed - The option ``addresses`` records the addresses from pools, and ``node_info`` returns them.
