---
security_fixes:
  - >-
    Whoever reached any address of a node could send frames into ``network_overlays``. With ``network_storage``, the nodes now accept them
    only from that network.
  - >-
    Private keys for live migration, keys of Ceph's clients and passwords of BMCs were written to the journal of every node, and user data
    of VMs to the fact cache and the output of ``-vvv``. This is fixed. If you used an earlier version, run ``playbooks/rotate_secrets.yml``
    once, and change the passwords of your BMCs. The handbook explains how (``docs/handbook/maintenance/secrets.md``).
  - >-
    The password of a BMC was on the command line of ``ipmitool`` once a minute, where every user of a node could read it. Change the
    passwords of your BMCs.
  - config_file, cloud_init_seed - No longer return digests of secrets, from which a short password could be guessed.
  - ceph_config - With ansible-core 2.22, it returned passwords that are options of Ceph.
