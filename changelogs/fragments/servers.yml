---
minor_changes:
  - ha - ha_bmc.system names the node's system on a Redfish BMC that has several. Nodes can share the BMC of a chassis.
  - ha - Redfish also powers on with ForceOn or PushPowerButton, where a BMC lacks On.
bugfixes:
  - ha - With a Redfish BMC that lists several systems, fencing switched off the last one and reported success.
    Such a BMC is refused until ha_bmc.system is set, and so is one whose system has the UUID of another node.
  - preflight - A BMC has as much time as for fencing, and Redfish is tested with the fence agent's own code.
    An IPMI BMC without a free session is asked again, and the message says so.
  - preflight - apt itself tests the package sources, on a copy of its lists. That finds a cdrom line and missing keys,
    and respects proxy exceptions and auth.conf.
  - ceph - A Ceph that cairn.hci didn't create is refused. site.yml took it over and replaced its ceph.conf, and destroy.yml erased it.
  - ceph - With all monitors stopped and every ceph.conf deleted, the cluster keeps its fsid.
  - ha - The fence agent asks for IPMI's administrator level if a BMC doesn't let operators switch the power.
  - ceph_osd - Patterns and filters leave removable, read-only and remote disks alone, and say so. Existing OSDs stay.
    Two paths of one disk are refused, and so is a disk that two nodes would take.
  - bootstrap.yml - Namespaces of NVMe over Fabrics are left alone. Disks that share only a WWN are different disks.
  - preflight - A node without KVM among nodes with it is refused; a witness may differ.
    With libvirt_domain_type auto, existing VMs are never redefined as emulated.
  - libvirt - VMs migrate between boards that have the same SMBIOS UUID. libvirtd restarts once for that; VMs keep running.
