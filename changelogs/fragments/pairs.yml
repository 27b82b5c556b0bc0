---
major_changes:
  - A pool of the kind ``mirrored`` keeps the disks of each VM on a pair of nodes with DRBD, on Debian 13. The VM migrates and fails over within its
    pair, which is chosen for it, or named in ``vm_pair``.
minor_changes:
  - node_info - The option ``pool_devices`` describes the disks of local and mirrored pools. Preflight checks them before the first change.
  - playbooks/vm/pair.yml gives running VMs in a mirrored pool another second node, or moves all copies off a node.
  - playbooks/vm/choose_copy.yml shows both copies of a VM after a split brain or the loss of the current one, and keeps the one that you choose.
  - The copies in a mirrored pool are compared every ``verify_days``. The status, the console and the alerts name each VM that lacks two equal ones.
  - balance_info - With ``pools``, it also plans to move the copies of VMs in a mirrored pool. ``playbooks/balance.yml`` does that unless you pass
    ``move_copies=false``.
  - playbooks/bootstrap.yml proposes a mirrored pool without Ceph for volumes of RAID controllers, and for two servers with a witness. With
    ``confirm=true`` it still installs Ceph, unless you pass ``storage=mirrored``.
