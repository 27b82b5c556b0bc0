---
major_changes:
  - >-
    remove_node.yml - New playbook that removes a living or dead node for good. It moves the node's VMs and data away, and refuses if the
    other nodes can't do without it.
  - replace_node.yml - New playbook that puts a new server in the place of an old one, or changes the storage address of a node.
  - >-
    site.yml - A cluster can grow from one server to three and more without reinstalling anything. Writes need more copies only once the
    data has been copied, so VMs keep running.
  - ha - With ``ha_survive=domain``, data and VMs survive the loss of all nodes of one ``ha_failure_domain``. Without it, no data moves.
  - ha - A node with ``ha_witness`` only has a vote and a monitor. It decides between two servers (``ceph_copies=2``) or two rooms (``ceph_copies=4``).
minor_changes:
  - >-
    preflight - Refuses to grow a cluster in a step that would set off the watchdogs or exceed the size of Pacemaker's messages, and to
    leave remote nodes with fewer than three voters.
  - ceph_location - New module that puts hosts into failure domains in the CRUSH map.
  - ceph_pool - ``erasure`` keeps the data of a pool's images erasure-coded, and ``failure_domain`` spreads it over racks or rooms.
  - ceph - A ``device_class`` that too few nodes have is refused. The managers' own pool gets the class of the first pool.
  - preflight - A new pool is refused before the one that has the definitions of the VMs, and so are more copies than the disks can hold.
  - preflight - New monitors and new full members are spread over the failure domains.
  - ceph_host - New module that removes the monitor, the manager and the CRUSH bucket of a server, which may be dead.
  - ceph_mon - A monitor without which the others would have no quorum is not removed.
  - ceph_osd_map - A destroyed OSD can always be removed.
  - cib - ``keep`` names nodes whose elements ``purge`` leaves alone.
  - cluster_node - ``state=absent`` makes Pacemaker forget a node that is off.
  - site.yml - A change of ``ceph_monitors`` moves the monitors. Without it, a monitor that makes their number even is removed.
  - named - Also accepts a list of names.
  - replace_disk.yml - The error message says which of its conditions isn't met.
bugfixes:
  - vm - A VM that changes while it joins the cluster no longer fails with "cannot undefine transient domain". This stopped the growth from one server to three.
  - ceph_pool - Changing only ``size`` no longer changes ``min_size``, which could block all writes until the data had been copied.
  - destroy.yml - The other nodes are removed from ``/etc/hosts``, too.
  - preflight - ``vm_cpu_model`` is also refused on a node that can provide no named model at all.
  - replace_node.yml - The inventory is checked before the OSDs of the old server are removed.
