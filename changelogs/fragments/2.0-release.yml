---
breaking_changes:
  - >-
    vm - A clone or a restored copy of a VM without ``vm_image`` starts with its network cables unplugged, because it has the addresses and the name of its
    original. Set ``link: true`` in its ``vm_nics`` to connect it. Existing copies stay connected; give them ``link: true``, or delete their ``vm_from``,
    so that they stay so if they are defined again.
bugfixes:
  - >-
    vm - The TPM of a VM with ``vm_node`` or ``vm_ha: false``, or in a cluster without Pacemaker, was in no snapshot, backup or clone, and was lost with
    its node. ``site.yml`` now saves it to the cluster, without a restart. Back these VMs up again afterwards.
  - backup - Wrong settings, such as another ``backup_password``, replaced the working ones, and stopped all backups. They are now tried first.
  - backup - A VM that was still fetching its disks lost the rest of them when ``backup_repository`` was changed or removed. That is now refused.
removed_features:
  - >-
    The deprecated ``_info`` modules are gone. For ``ceph_mgr_info`` and ``ceph_mon_info``, use ``ceph_info``; for ``ceph_osd_info``,
    ``ceph_osd_map_info`` and ``ceph_osd_daemon_info``; for ``migration_info``, ``ha_info``; for ``vm_info``, ``domain_info`` and ``ha_info``.
    For ``ceph_config_info``, ``ceph_flag_info``, ``ceph_pool_info``, ``cib_info``, ``cloud_init_seed_info``, ``config_file_info``,
    ``image_file_info`` and ``libvirt_secret_info``, run the module without ``_info`` in check mode.
  - The playbook ``migrate.yml`` is gone; run ``vm/migrate.yml``.
  - >-
    The playbook ``ask.yml`` is gone, and ``steps/ask.yml`` no longer creates the groups ``answering``, ``speakers`` and ``with_storage_vm``.
    Run your own plays on ``nodes``.
  - >-
    ``-e leave_domains`` is no longer understood, also by the manager's API; pass ``leave_vms``. The lookup ``renamed``, which read both, is gone;
    use the variable itself.
  - domain, vm - They no longer warn of defaults that differ from those of 0.1. Delete ``warn_of_defaults`` from your tasks.
  - >-
    The internal filters ``cluster_problems``, ``disk_replacement``, ``ending``, ``upgrade_order`` and ``waiting_updates`` are gone. Run ``status.yml``
    or ``verify.yml``, and ``replace_disk.yml`` or ``upgrade.yml`` with ``--check``.
  - manager - ``Client.power`` needs a manager of 1.1.0 or later. Upgrade the manager before its clients.
