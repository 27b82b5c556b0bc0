---
bugfixes:
  - ha - A VM that QEMU stops with an internal error is restarted. So is a storage VM, from the next reboot of its node on.
  - ha - A start that fails is never reported as done, and the status has QEMU's reason, whole and unescaped.
  - ha - Failed starts whose cause is gone no longer keep a VM from starting or failing over for ten minutes.
  - >-
    The status, the console, the alert ``VmDown`` and ``verify.yml`` name a VM whose QEMU stands still. The other VMs' figures and
    the verification no longer wait for it.
  - manager - A VM that stays paused is a problem, unless somebody has asked for that or a task is working on it.
  - >-
    manager - After Ceph's monitors had lost their quorum, the manager could show the old state of Ceph for ever. Now each reader begins again
    after an error, and what the manager has not heard lately is shown as unknown.
