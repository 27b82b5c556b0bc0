---
major_changes:
  - >-
    Windows and other systems can be installed from ISO images: ``vm_cdroms``, ``vm_answer_files`` for unattended installations, and
    ``vm_os: windows``, which chooses UEFI with Secure Boot, a TPM 2.0 and Hyper-V interfaces.
minor_changes:
  - role vm - The variables of UEFI and the state of a TPM follow a VM to any node. Existing VMs keep their variables on their node.
  - >-
    role vm - New variables ``vm_secure_boot``, ``vm_tpm``, ``vm_hyperv``, ``vm_clock``, ``vm_usb_devices``, ``vm_pinned_cpus``,
    ``vm_numa_nodes`` and ``vm_hugepages``.
  - role vm - ``vm_nics`` has the option ``model``, and ``vm_disks`` the bus ``ide``, for old systems.
  - role vm - New Linux VMs use a grown disk without a restart.
  - >-
    domain, vm - New options ``secure_boot``, ``nvram``, ``tpm``, ``clock``, ``hyperv``, ``pinned_cpus``, ``numa_nodes``, ``hugepages``,
    ``usb_devices`` and ``cdroms``.
  - cloud_init_seed - The new option ``files`` writes other files, for installers without cloud-init.
  - power.yml, vm_power - ``power=from_cd`` restarts a VM, once from its CD.
bugfixes:
  - domain, vm - Added vCPUs are switched on through the guest agent, and a warning names VMs whose system does not use them.
