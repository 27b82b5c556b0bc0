---
# OSDs in storage VMs with passed-through disks, on three emulated nodes.
# The packages are preinstalled in the images of nodes and VMs, because dpkg is slow under emulation.
platforms: []
ansible:
  env:
    LAB_DRIVER: qemu
    LAB_CPU: max,la57=off # The IOMMU needs cx16.
    ANSIBLE_TIMEOUT: 90
    ANSIBLE_SSH_ARGS: -o ControlMaster=auto -o ControlPersist=10m -o ServerAliveInterval=60
    LAB_MEMORY: 4G
    LAB_PACKAGES: roles
    LAB_GUEST_PACKAGES: ceph-osd ceph-volume chrony lvm2 python3-apt python3-rados
scenario:
  test_sequence: [destroy, create, converge, idempotence, verify, destroy]
verifier:
  additional_files_or_dirs: [../../passthrough_smoke/tests/test_storage_vms.py]
