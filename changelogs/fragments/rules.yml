---
security_fixes:
  - libvirt, ovn - The rules of security groups, overlays and tunnels return at once after ``nft flush ruleset``, a change by hand, or a stop of
    ``nftables.service``. If they are missing or altered, ``status.yml`` says so, ``verify.yml`` fails, and ``site.yml`` loads them.
minor_changes:
  - libvirt, ovn - The rules stay loaded when ``cairn-protection.service`` or ``cairn-ovn-tunnels.service`` is stopped. Restart these units instead of
    reloading them.
  - node_info - Returns ``rules``, ``sysctl_unapplied`` and ``ovn_switch``.
bugfixes:
  - ha - The guard loads its rules at once when a firewall removes them, not only when the monitors' timeout is over. The guard and the lookout remove
    a saved copy of their rules that a firewall brings back.
  - base - ``site.yml`` applies its sysctl settings again if the kernel has other values.
  - ovn - ``site.yml`` repairs the link of a router's bridge, and the address of the databases, if they were changed in Open vSwitch.
