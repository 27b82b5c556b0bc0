---
argument_specs:
  main:
    short_description: Set up pools on local disks, on a NAS and on a SAN
    description:
      - Sets up the pools outside Ceph. A disk of a VM names one as its C(pool), like any pool of C(ceph_pools).
      - A disk, share or LUN with somebody else's data is refused.
    options:
      storage_pools:
        type: dict
        description:
          - "The pools by name, such as C({nas: {kind: nfs, server: 192.0.2.5, path: /srv/vms}})."
          - A name has at most 24 small letters, digits, hyphens and underscores, begins with a letter, and is not that of a pool in Ceph.
          - A local or mirrored pool is on the nodes that declare it, each with its own devices. All others must be the same on all nodes but the witnesses.
      storage_default_pool:
        type: str
        description: The pool of the disks that name none, in a cluster without Ceph. It is only needed if there are several pools.
  storage_pools:
    short_description: The options of a pool
    description: What each entry of C(storage_pools) may have.
    options:
      kind:
        type: str
        required: true
        choices: [local, mirrored, nfs, san]
        description: Thin LVM on the node's own disks, the same with a second copy of each VM on another node, files on an NFS share, or shared LVM on LUNs.
      devices:
        type: list
        elements: str
        description: The disks of a local or mirrored pool, as paths or patterns in C(/dev/disk/by-id). They must be empty, or be listed in C(wipe).
      wipe:
        type: list
        elements: str
        description: Contents of the disks in C(devices) that may be erased. The error about a disk that isn't empty contains the value to enter.
      verify_days:
        type: int
        description: The two copies of each disk in a mirrored pool are compared every so many days. The default is 30; V(0) means never.
      server:
        type: str
        description: The name or address of the NFS server.
      path:
        type: str
        description: The absolute path of the share on the NFS server.
      options:
        type: list
        elements: str
        description: More options for mounting the share, such as V(nconnect=4). NFS 3, V(soft) and V(nolock) are refused.
      wwids:
        type: list
        elements: str
        description: The LUNs of a pool on a SAN, by the WWIDs that C(multipath -ll) shows. They must be empty, and are never erased.
      iscsi:
        type: dict
        description: How the nodes log in to the SAN. Leave it out for Fibre Channel.
        options:
          portals:
            type: list
            elements: str
            required: true
            description: >-
              The addresses of the target, one for each path, such as V(192.0.2.5) or V(192.0.2.5:3260). If the array has a target for each port,
              add its name, as in V(192.0.2.5/iqn.2026-01.com.example:a).
          target:
            type: str
            description: The name of the target, such as V(iqn.2026-01.com.example:vms). Required unless each portal has its own.
          user:
            type: str
            description: The user for CHAP.
          password:
            type: str
            no_log: true
            description: The password for CHAP.
