---
bugfixes:
  - cairn.hci.bridge - keep the default route of a server under ifupdown2, and restore it in a rollback.
  - >-
    cairn.hci.bridge - a takeover keeps the MTU, peers, labels and flags of addresses, further default routes, metrics,
    next hops, other routing tables, rules and search domains. It is rolled back if anything is missing afterwards.
  - cairn.hci.bridge - a rollback restores peers, the routes of all tables with all their attributes, and rules.
  - >-
    cairn.hci.bridge - ifupdown keeps running the hooks of a link that is taken over, and its options for resolvconf and
    other packages. A hook or firewall rule that would lose its effect is refused by name.
  - >-
    cairn.hci.bridge - keep the VLANs and other settings in the files of netplan and systemd-networkd, and the ports,
    spanning tree and options of an existing bridge or bond.
  - cairn.hci.bridge - accept a gateway outside the link's networks if the node uses it already.
  - >-
    cairn.hci.bridge - read ifupdown's files with nested includes, templates, tabs and any encoding, skip the files that
    source-directory skips, and keep their permissions. Mappings are refused by name.
  - cairn.hci.bridge - keep cloud-init from writing its stanzas for ifupdown again.
  - base - keep cloud-init from changing the hostname, and from removing the nodes from /etc/hosts, at boot.
