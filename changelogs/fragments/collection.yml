---
minor_changes:
  - services - The cluster serves block devices to Kubernetes and OpenStack, S3, and shares over CephFS and NFS (``services_clients``,
    ``services_shares``). ``playbooks/client.yml`` writes the keys and the configuration of a client.
  - tls_certificate - New authorities and their certificates have key identifiers, on which Python 3.13 insists.
  - A role that is used without ``preflight`` says so, instead of ``'cairn_plan' is undefined``.
  - Each role has a README with its variables. The page of all variables also shows the options of bridges, bonds, overlays and images.
  - The artifact contains ``inventories/example``.
  - The execution environment is built on CentOS Stream 10; Fedora 42 is no longer maintained.
breaking_changes:
  - preflight - ``cairn_plan`` is a variable that the role sets, and no longer in ``ansible_facts``, which Ansible copies for each host and task.
  - >-
    Removed thirteen modules that nothing used: ``ceph_config_info``, ``ceph_flag_info``, ``ceph_mgr_info``, ``ceph_mon_info``,
    ``ceph_osd_info``, ``ceph_pool_info``, ``cib_info``, ``cloud_init_seed_info``, ``config_file_info``, ``image_file_info``,
    ``libvirt_secret_info``, ``migration_info`` and ``vm_info``. Use ``ceph_info``, ``ceph_osd_map_info``, ``domain_info`` and ``ha_info``.
security_fixes:
  - >-
    With ansible-core 2.22, ``ceph_config`` returned passwords that are options of Ceph, and ``cloud_init_seed`` checksums from which a
    password could be guessed. Both are masked again.
bugfixes:
  - Ansible no longer prints cryptography's warning about DSA with each command. ``requirements.txt`` keeps cryptography below version 51.
  - ansible-core 2.22 no longer warns of each fact that a playbook reads as a variable. ``ansible.cfg`` now allows it.
