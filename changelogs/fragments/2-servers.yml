---
minor_changes:
  - ha - ``ha_bmc.system`` names the node's system on a Redfish BMC that has several, so nodes can share the BMC of a chassis.
  - ha - Redfish powers on with ``ForceOn`` or ``PushPowerButton`` if a BMC lacks ``On``.
  - preflight - Clocks that are 0.5 to 0.8 s apart get a warning instead of an error, unless ``preflight_max_clock_skew`` is set.
  - preflight - Paths and patterns in ``ceph_osd_wipe`` get a warning instead of an error if no disk needs erasing.
  - network - A takeover warns about Docker's firewall, and about routing daemons and DHCP servers that name a port.
  - bootstrap.yml - Proposes SATA and SAS disks in hot-plug bays, which the kernel calls removable.
bugfixes:
  - preflight - Warns if a bridge keeps an MTU below 1500 from its port, while its VMs use 1500 and lose their large packets.
  - ha - With a Redfish BMC that lists several systems, fencing switched off the last one and reported success.
  - ceph - ``site.yml`` took over a Ceph that cairn.hci didn't create and replaced its ``ceph.conf``, and ``destroy.yml`` erased it.
  - bridge - A server under ifupdown2 keeps its default route.
  - bridge - A rollback restores peers, rules, and the routes of all tables with all their attributes.
  - bridge - A takeover keeps the MTU, all addresses, routes and rules with their attributes, and search domains.
    It is rolled back if anything is missing afterwards.
  - bridge - A takeover keeps ifupdown's hooks and options, the VLANs and other settings of netplan and systemd-networkd, and the ports,
    spanning tree and options of an existing bridge or bond.
  - bridge - Reads ifupdown's files with nested includes, tabs and any encoding, skips those that ``source-directory`` skips, and keeps
    their permissions.
  - bridge - Accepts a gateway outside the link's networks if the node uses it already.
  - base, bridge - At boot, cloud-init no longer changes the host name, removes the nodes from ``/etc/hosts``, or writes its stanzas for
    ifupdown again.
  - ceph - With all monitors stopped and every ``ceph.conf`` deleted, the cluster keeps its fsid.
  - ceph - ``ceph_osd_memory`` reaches Ceph in bytes, however its unit is spelled.
  - ceph_osd - Patterns and filters leave removable, read-only and remote disks alone, and say so.
  - bootstrap.yml - Leaves namespaces of NVMe over Fabrics alone. Disks that share only a WWN count as different disks.
  - ha - The fence agent asks for IPMI's administrator level if a BMC doesn't let operators switch the power.
  - preflight - Tests a BMC as the fence agent uses it, with the same timeout. An IPMI BMC without a free session is asked again.
  - preflight - apt itself tests the package sources. That finds a ``cdrom`` line and missing keys, and respects proxy exceptions and
    ``auth.conf``.
  - libvirt - With ``libvirt_domain_type`` auto, existing VMs are never redefined as emulated.
  - libvirt - VMs migrate between boards that have the same SMBIOS UUID. libvirtd restarts once for that; VMs keep running.
  - network - A node with netplan no longer waits 45 s at each boot, for which the others could fence it.
  - network - A takeover doesn't save the virtual addresses of keepalived as the node's own.
