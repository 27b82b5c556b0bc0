---
# Tests that need a separate kernel on each node: bonds, VLANs, names of network cards, KVM. Ceph is left out, because it
# alone would keep two cores busy; the scenarios kernel and ovn run it over such a network.
platforms: []
ansible:
  env:
    LAB_DRIVER: qemu
    ANSIBLE_RUN_TAGS: base,network
    ANSIBLE_TIMEOUT: 90
    ANSIBLE_SSH_ARGS: -o ControlMaster=auto -o ControlPersist=10m -o ServerAliveInterval=60
    LAB_MEMORY: 4G
    LAB_PACKAGES: roles
scenario:
  test_sequence: [destroy, create, converge, idempotence, verify, destroy]
