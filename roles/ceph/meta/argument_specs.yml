---
argument_specs:
  main:
    short_description: Set up the Ceph cluster
    description:
      - Runs monitors and managers on the first nodes and an OSD on each declared disk, and creates pools and keys.
      - Creates a new cluster only if no node belongs to one. Otherwise, the nodes join the existing cluster.
      - Needs the fact C(cairn_plan), which the role C(cairn.hci.preflight) sets.
    options:
      ceph_monitors:
        type: list
        elements: str
        description:
          - The nodes that run a Ceph monitor and manager, an odd number of them. By default, these are the nodes that already have one, and
            then the first others by name, up to three, or up to five in a cluster of at least five nodes. They are spread over the
            failure domains (C(ha_failure_domain)), but existing ones only move for C(ha_survive=domain).
          - In a cluster without Ceph, these nodes are the members of etcd.
          - A node that you add gets a monitor, and one that you leave out loses its own.
      ceph_osd_devices:
        type: list
        elements: str
        default: []
        description:
          - The disks of the node that become OSDs, by path or pattern, such as C(/dev/disk/by-id/nvme-*).
          - A pattern that begins with C(!) excludes disks. If only O(ceph_osd_filter) is set, it applies to all disks of the node.
      ceph_osd_placement:
        type: str
        choices: [host, vm]
        default: host
        description:
          - Where the node's OSDs run. With V(vm), they run in a storage VM, which gets the controllers of the disks. Add it to the group
            C(storage_vms), with the node as its C(vm_node). In the CRUSH map, its OSDs still belong to the node.
      ceph_osd_filter:
        type: dict
        default: {}
        description: Use only disks that match this and are free, or are OSDs of the cluster already.
        options:
          type:
            type: str
            choices: [nvme, ssd, hdd]
            description: The type of disk.
          size_min:
            type: str
            description: The minimum size, with a unit, such as V(500GiB).
          size_max:
            type: str
            description: The maximum size, with a unit.
          count:
            type: int
            description: The number of OSDs on the node. By default, all matching disks are used.
      ceph_osd_wipe:
        type: list
        elements: str
        default: []
        description:
          - Contents of the node's disks that may be erased, such as V(nvme-Samsung_S4X2@3f2a91c07d5e). A disk with partitions, a
            file system or an OSD of another cluster is refused, and the error message contains the value to enter here.
          - An entry is only valid for what is on the disk now, so you can leave it here. It never erases newer data.
      ceph_osd_class:
        type: str
        description: The device class of the node's OSDs. By default, Ceph detects V(ssd) or V(hdd).
      ceph_osd_encrypted:
        type: bool
        default: false
        description:
          - Whether the node's OSDs are encrypted with dm-crypt. The monitors keep the keys, so a stolen disk can't be read.
          - This can't be changed for an existing OSD. Recreate it with C(playbooks/replace_disk.yml).
      ceph_osd_db_devices:
        type: list
        elements: str
        default: []
        description:
          - Fast disks for the databases (C(block.db)) of all OSDs of the node, by path or pattern. Useful for OSDs on hard disks.
          - They don't become OSDs, even if O(ceph_osd_devices) matches them, too. If such a disk fails, all OSDs that use it are lost.
      ceph_osd_db_size:
        type: str
        description: The size of each OSD's database, with a unit. By default, they share O(ceph_osd_db_devices) equally.
      ceph_osds_per_device:
        type: int
        default: 1
        description: The number of OSDs per disk. Very fast NVMe disks are used better with more than one. Each needs O(ceph_osd_memory).
      ceph_osd_memory:
        type: str
        default: 4GiB
        description: The memory target of each OSD, with a unit. This memory isn't available to VMs.
      ceph_out_after:
        type: int
        default: 600
        description:
          - Seconds after which Ceph copies the data of a lost disk or node to the others. V(0) never does.
          - A node's data is only copied if there are more nodes than copies, so from four nodes on by default, and as far as there is room.
            A node that is drained, rebooted or stopped by a playbook isn't lost.
      ceph_overcommit:
        type: float
        version_added: 1.1.0
        description:
          - How many times its room the disks in a pool may add up to. A new or larger disk beyond that is refused. By default, there is no limit.
          - A pool that is nearly full takes no new or larger disk in any case.
      ceph_traffic_encrypted:
        type: bool
        description:
          - Whether the traffic of the OSDs, with each other and with the VMs, is encrypted. Traffic of the monitors always is.
          - By default, it is encrypted unless Ceph's networks have interfaces or VLANs of their own, without a bridge.
          - You can change this while VMs run.
      ceph_copies:
        type: int
        choices: [2, 3, 4]
        description:
          - The number of copies in all pools without a C(size) of their own, including Ceph's own. Without it, pools have 3.
          - V(4) is for two rooms (C(ha_survive)). V(2) is for two servers and a witness (C(ha_witness)), where it accepts writes to a single copy.
      ceph_pools:
        type: dict
        default:
          vms: {}
        description:
          - The pools by name, each with options of M(cairn.hci.ceph_pool). The first one stores the images of the VMs.
          - By default, a pool keeps 3 copies (O(ceph_copies)), accepts writes while 2 are available, and is for images (V(rbd)).
      ceph_keys:
        type: dict
        default: {}
        description:
          - Additional clients by name, such as C(client.backup), each with options of M(cairn.hci.ceph_key).
          - A client that you delete here loses its key. Keys that were never listed stay.
          - C(client.libvirt) is always created, and may use the images in all pools.
      ceph_config:
        type: dict
        default: {}
        description:
          - Ceph options by section, such as C(osd), and name. A null value removes an option.
          - They extend and override the options that the role sets.
      ceph_local_config:
        type: dict
        version_added: 1.1.0
        description:
          - Options for the node's own C(ceph.conf), by section and name. They outrank O(ceph_config), and don't reach clients on other machines.
          - A daemon reads them when it starts. A null value leaves an option out.
      ceph_ansible:
        type: path
        version_added: 1.1.0
        description:
          - A checkout of ceph-ansible on the controller, with which C(site.yml) installs the Ceph of a new cluster. Later runs ignore it.
          - See C(docs/handbook/setup/ceph-ansible.md).
      ceph_external:
        type: dict
        description:
          - An existing Ceph cluster to use in place of our own. C(ceph_pools) then only names the pools that its administrator has created.
          - See C(docs/handbook/setup/external-ceph.md).
        options:
          conf: {type: str, description: Text of its C(ceph.conf). Only C(fsid) and C(mon_host) are used.}
          fsid: {type: str, description: "Its ID, instead of the one in C(conf)."}
          mon_host: {type: raw, description: "Its monitors, instead of those in C(conf); as in C(ceph.conf), or as a list."}
          user: {type: str, default: cairn, description: "The nodes are C(client.USER), and QEMU is C(client.USER-guests)."}
          keyring: {type: str, required: true, no_log: true, description: Text of a keyring with both clients.}
          replaces: {type: str, description: Storage address of a node of a lost cluster whose pools this one takes over.}
      ceph_repository:
        type: dict
        description:
          - Another repository for Ceph's packages, with the fields of a C(.sources) file, such as C(types), C(uris), C(suites),
            C(components) and C(signed_by). The default is Debian's own packages.
      ceph_timeout:
        type: int
        default: 60
        description: Seconds to wait for a daemon, or for an answer from the cluster.
