---
minor_changes:
  - >-
    The reference lists only the modules and filters for your own playbooks, the everyday modules first. All others are internal, and may change or
    disappear in any release.
  - ceph_osd, pci_device, rbd_image_info - They run from the node's library, like the other frequent modules.
bugfixes:
  - vm - A new VM in a mirrored pool no longer fails on a node with an ``ansible_python_interpreter`` of your own.
removed_features:
  - >-
    The modules that were only steps of the playbooks are gone or internal. Run the playbook instead: ``wake.yml`` for ``awake_node``;
    ``benchmark.yml`` for ``benchmark_probe``; ``remove_node.yml`` or ``destroy.yml`` for ``ceph_host`` and ``ceph_purge``;
    ``upgrade.yml`` for ``ceph_release`` and ``debian_release``; ``site.yml`` for ``ceph_external_pool`` and ``installation``;
    ``vm/promote.yml`` and ``vm/demote.yml`` for ``mirrored_vm``; ``vm/import.yml`` for ``rbd_import``; ``vm/restore.yml`` for ``restored_vm``;
    ``bootstrap.yml`` for ``first_login``, ``proposal``, ``recovery``, ``server_info`` and ``site_run``.
    Instead of the module ``preflight``, use the role.
