---
breaking_changes:
  - >-
    ha - ``ha_storage_fencing`` is now ``alone`` by default, with which ``ha_watchdog: auto`` uses no watchdog, because watchdogs reset all
    nodes when a switch restarts. Nodes lose theirs with the next ``rolling_reboot.yml``. To keep the old behavior, and if VMs use macvtap,
    set ``ha_storage_fencing: with``.
  - >-
    ha - A node beyond ``ha_members_max`` without a BMC needs a watchdog by name; set ``ha_watchdog: /dev/watchdog0`` for it.
  - >-
    ha - ``softdog`` no longer counts as a watchdog, because it hangs with the kernel. Name a hardware watchdog in ``ha_watchdog``, or
    remove the variable.
  - >-
    ha - The nodes log in to IPMI as operators instead of administrators. If your BMCs only let administrators switch the power, add
    ``privilege: administrator`` to ``ha_bmc``.
  - >-
    ceph - ``ceph_osd_wipe`` refuses paths and patterns; remove them. It now names the present content of a disk, such as
    ``nvme-S4X2@3f2a91c07d5e``, so it never erases newer data. The error for a disk that isn't empty says what to write.
  - >-
    ceph - With more nodes than copies, the data of a lost node is copied to the others after ten minutes. Run ``drain.yml`` before longer
    work on a node, or raise ``ceph_out_after``.
  - ceph - Clusters of five or more nodes get five monitors. To keep three, list them in ``ceph_monitors``.
  - ceph_osd - ``state=absent`` leaves the data on the disk, also with ``wipe``. Erase it with ``ceph_osd_daemon``.
  - >-
    base - Unattended upgrades leave out Corosync, Pacemaker, Ceph, libvirt and QEMU, and never reboot a node. Run ``rolling_update.yml``
    regularly; ``site.yml`` warns when it is due.
  - >-
    preflight - QEMU's own memory counts, too: 96 MiB for each VM and 32 MiB for each disk. If the VMs of an almost full cluster no longer
    fit, lower ``libvirt_reserved_memory``, which used to cover this.
  - >-
    preflight - Clocks may be 0.5 s apart instead of 1 s. Fix the time servers, or set ``preflight_max_clock_skew: 1``.
  - preflight - A running node that is missing from the inventory is refused. Put it back, and use ``remove_node.yml`` to get rid of it.
  - preflight - A new storage address for a member of the cluster is refused. Apply it with ``replace_node.yml``.
  - preflight - A ``vm_cpu_model`` that a node lacks is refused. Choose another, or leave that node out with ``vm_nodes``.
  - preflight - A ``device_class`` that too few nodes have is refused. Add such disks, or remove it from the pool.
  - preflight - A node with no more than 5 % of its system disk left is refused. Free some space.
  - >-
    preflight - A VM called ``localhost``, or like a group of the playbooks (``answering``, ``staying``, ``monitors`` ...), is refused.
    Rename it in the inventory, and run ``vm/rename.yml``.
  - >-
    preflight - Dots in the names of disks are refused, because they could be those of another VM's disks. Before you upgrade, stop such a
    VM, rename the image with ``rbd rename``, and change ``name`` in ``vm_disks`` to match.
  - preflight - The plan is no longer a fact. In your own plays, replace ``ansible_facts.cairn_plan`` with ``cairn_plan``, which the role sets.
  - >-
    migrate.yml - It is now ``playbooks/vm/migrate.yml``, or ``cairn.hci.vm.migrate``, and ``ask.yml`` is in ``playbooks/steps``. Update
    your scripts and job templates.
  - >-
    destroy.yml - It asks for the first digits of the cluster's ID instead of the inventory's name. A run without ``destroy_cluster`` prints
    what to pass.
  - >-
    Only one run at a time changes the cluster; a second one fails and says who is at work. Schedule your jobs one after the other, and
    don't slice them in AWX.
  - >-
    vm - New VMs and domains have a VNC screen on their node's loopback address. To do without, set ``vm_vnc: false``, or ``vnc: false`` in
    the modules.
  - >-
    vm - Without ``power``, the module leaves a VM stopped, also a new one. Add ``power: running`` to your own tasks.
  - >-
    The repository's ``ansible.cfg`` shows only what changes, fails or needs attention. If a script reads the output, set
    ``ANSIBLE_STDOUT_CALLBACK=default``.
  - The execution environment is based on Debian 13 instead of Fedora 42. Rebuild it, and install packages of your own with apt.
  - >-
    network - The role no longer changes links that a running cluster uses. If your own playbook calls it, add
    ``import_playbook: cairn.hci.steps.network`` after that play, which changes them one node at a time.
  - >-
    ``site.yml`` installs the manager on a host in the group ``manager``, and gives it root's access to all nodes. If your inventory has
    such a group for something else, rename it first. Also rename groups called ``departing``, ``staying``, ``replaced``, ``osd_hosts``,
    ``staying_speaker``, ``replaced_speakers``, ``first_servers``, ``network_waiting``, ``upgrade_now`` or ``upgrade_old``,
    which the playbooks fill themselves.
  - >-
    New variables begin with ``backup_``, ``installer_``, ``manager_``, ``mirror_``, ``monitoring_`` and ``services_``. Rename those of your
    own that ``docs/variables.md`` lists, too: ``backup_repository`` and ``backup_password``, for example, now turn on backups of all VMs.
    Also rename a ``network_groups`` of your own, because it is read as ``network_security_groups``.
  - The playbooks refuse the extra variables ``vm`` and ``vms`` together if they differ. Rename one if it is your own.
  - >-
    The modules ``ceph_config_info``, ``ceph_flag_info``, ``ceph_mgr_info``, ``ceph_mon_info``, ``ceph_osd_info``, ``ceph_pool_info``,
    ``cib_info``, ``cloud_init_seed_info``, ``config_file_info``, ``image_file_info``, ``libvirt_secret_info``, ``migration_info`` and
    ``vm_info`` are gone. Use ``ceph_info``, ``ceph_osd_map_info``, ``domain_info`` and ``ha_info``, or run the module without ``_info`` in
    check mode.
deprecated_features:
  - >-
    Rename ``ha_domain`` to ``ha_failure_domain``, ``ha_token`` to ``ha_token_ms``, and ``-e leave_domains`` to ``-e leave_vms``.
    The old names work until 2.0.0, with a warning. Different values for both names are refused.
