---
release_summary: |
  The cluster gets a console, backups, snapshots, isolated networks and upgrades, and its VMs survive an outage of the whole network.

  To upgrade from 0.1.0, while the VMs keep running:

  1. Run ``pip install -r requirements.txt``, and go through the porting guide below. If your nodes have watchdogs, decide on
     ``ha_storage_fencing`` first.
  2. Run ``site.yml --check --diff``, which names what it no longer accepts, then ``site.yml``.
  3. Run ``rolling_reboot.yml``, so that the new settings of watchdogs and Pacemaker take effect.
  4. Run ``rotate_secrets.yml``, and change the passwords of your BMCs: 0.1.0 wrote keys and passwords to the nodes' journals.

  Steps 3 and 4 migrate the VMs. Shut down those that can't move, such as VMs with ``vm_node``.
known_issues:
  - Everything was tested on containers and emulated machines, and nothing on real hardware. The README lists what to try before you rely on it.
  - >-
    The tests of OSDs on LVM, of watchdogs, and of storage VMs on three nodes last passed before this release. Those that lead from empty
    servers to a cluster have never run to their end. ``docs/tests.md`` has the details.
