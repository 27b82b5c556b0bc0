---
minor_changes:
  - >-
    ``playbooks/rotate_secrets.yml`` replaces the keys of Ceph, Corosync, libvirt and live migration in a running cluster, without stopping
    a VM.
  - config_file, cloud_init_seed - No longer return digests of secrets, from which a short password could be guessed.
  - ceph - ``ceph_traffic_encrypted`` encrypts the traffic of the OSDs, with each other and with the VMs.
  - >-
    The certificate authority is renewed in its last year, together with the nodes' certificates. Live migration keeps working meanwhile.
    ``site.yml`` warns of certificates that expire within 60 days.
security_fixes:
  - >-
    A VM named like a group of the playbooks, such as ``answering``, ``staying`` or ``monitors``, could get tasks that were meant for the
    nodes. Preflight refuses these names; rename such a VM.
  - >-
    backup - A forged backup can no longer choose the definition with which a node tests it, read the node's files through links, or
    replace a disk of another VM.
  - backup, vm_snapshot - Control characters in a guest's file names and in the errors of its agent no longer reach the terminal.
  - >-
    Private keys for live migration, keys of Ceph's clients and passwords of BMCs were written to the journal of every node, and user data
    of VMs to the fact cache and the output of ``-vvv``. This is fixed. If you used an earlier version, run ``playbooks/rotate_secrets.yml``
    once, and change the passwords of your BMCs. The handbook explains how (``docs/handbook/maintenance/secrets.md``).
bugfixes:
  - >-
    ``site.yml`` reports a libvirtd that hangs before the first change. ``drain.yml`` and ``status.yml`` no longer hang with it.
  - >-
    Restarting libvirtd no longer starts VMs that were shut down, and a VM with ``vm_power: stopped`` doesn't start with its node.
