---
major_changes:
  - >-
    Only one run at a time changes the cluster. A second one, from any machine or from AWX, fails and names who runs what, since when and
    where. The lock ends with its run, also if that is killed. ``-e cluster_lock=false`` ignores it.
  - >-
    Unattended upgrades leave out Corosync, Pacemaker, Ceph, libvirt and QEMU and never reboot a node, and ``needrestart`` doesn't restart
    their services. ``rolling_update.yml`` updates them, one node at a time, and ``site.yml`` warns when it has something to do.
  - >-
    ``playbooks/upgrade.yml`` upgrades a running cluster from Debian 12 to 13, with Ceph, Pacemaker, libvirt and QEMU, one node at a time and
    without stopping a VM.
minor_changes:
  - report.yml - New playbook that shows usage and growth by group of the inventory, and what will be full when; also as JSON.
  - benchmark.yml - New playbook that measures disks and links while VMs run, and names those that are slower than earlier or than their peers.
  - >-
    The new callback plugin ``brief`` shows only what changes, fails or needs attention, and the state of the cluster at the end of a run
    that changed something. The repository's ``ansible.cfg`` uses it; ``-v`` shows every task.
  - >-
    A run that changes nothing takes less than half the time: modules that would change nothing, according to ``node_info``, don't run on
    the nodes any more.
