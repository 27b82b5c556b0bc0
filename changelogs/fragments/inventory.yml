---
major_changes:
  - >-
    preflight - A node keeps its storage address, its number and its monitor, whatever the order of hosts in the inventory. The address used
    to be the place in the list, so sorting the hosts swapped the addresses of running nodes.
  - >-
    preflight - A running node that is missing from the inventory is refused. A dead one stays in the cluster as it is, so it can still be
    fenced and its VMs run elsewhere.
  - preflight - A new storage address for a node of a running cluster is refused before anything changes.
minor_changes:
  - ceph - With ``ceph_external``, the nodes use an existing Ceph cluster in place of their own, with rights only for their pools and addresses.
  - ceph_external_pool - New module that checks and claims pools of an external Ceph cluster.
  - >-
    Your own variables may start like those of this collection, such as ``vm_name`` or ``base_url``. Only what looks like a misspelling of
    ours is refused.
  - preflight - Refuses disk names with dots, because they could be those of other VMs' disks, and a VM called ``localhost``.
breaking_changes:
  - >-
    ``ceph_osd_wipe`` names the present content of a disk, such as ``nvme-S4X2@3f2a91c07d5e``. The error message for a disk that isn't empty
    tells you what to write. Paths and patterns are refused; remove them. An entry that stays in the inventory never erases newer data.
  - ceph_osd - With ``state=absent``, the data stays on the disk. ``ceph_osd_daemon`` erases it.
  - >-
    ``playbooks/destroy.yml`` asks for the first digits of the cluster's ID instead of the name of the inventory, and so does the variable
    ``destroy_cluster``.
bugfixes:
  - >-
    Two nodes with swapped ``ansible_host``, and a node of the cluster under another name, are refused. They used to get each other's
    hostname and storage address.
  - The addresses of a node in corosync.conf no longer follow ``ansible_host``, which may be in another network or behind NAT.
  - Without high availability, a new node could get the storage address of a running one that was missing from the inventory.
  - >-
    If a first run had failed between Ceph and Pacemaker, a corrected network was never applied, because the run waited for a Pacemaker that
    wasn't installed yet.
  - >-
    An unanswered question of an AWX survey counts as not set. With an empty ``rolling_timeout``, or one such as ``1h``, nodes were rebooted
    without waiting for their VMs to leave.
  - With a dead node left out of the inventory, VMs whose ``vm_nodes`` were only that node, or all the others, were allowed on every node.
  - >-
    If all monitors were lost and ``ceph_osd_wipe`` still had an old pattern, ``site.yml`` created a new cluster and erased every OSD. It
    now stops, also if the disks belong to storage VMs.
deprecated_features:
  - >-
    Rename ``ha_domain`` to ``ha_failure_domain``, ``ha_token`` to ``ha_token_ms``, ``network_groups`` to ``network_security_groups``, and
    ``-e leave_domains`` to ``-e leave_vms``. The old names work until 2.0, with a warning. Different values for both names are refused.
