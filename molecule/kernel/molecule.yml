---
# Tests that need a separate kernel on each node: logical volumes, watchdogs.
platforms: []
ansible:
  env:
    LAB_DRIVER: qemu
    ANSIBLE_TIMEOUT: 90
    ANSIBLE_SSH_ARGS: -o ControlMaster=auto -o ControlPersist=10m -o ServerAliveInterval=60
    LAB_MEMORY: 4G
    LAB_PACKAGES: roles
scenario:
  test_sequence: [destroy, create, converge, idempotence, verify, destroy]
