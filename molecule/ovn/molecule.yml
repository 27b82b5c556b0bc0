---
# Tests that need a separate kernel on each node: Open vSwitch, in a cluster whose storage network is a VLAN.
platforms: []
ansible:
  env:
    LAB_DRIVER: qemu
    ANSIBLE_TIMEOUT: 90
    ANSIBLE_SSH_ARGS: -o ControlMaster=auto -o ControlPersist=10m -o ServerAliveInterval=60
    LAB_MEMORY: 4G
    LAB_PACKAGES: roles,busybox,ovn-common,openvswitch-common,python3-openvswitch
scenario:
  test_sequence: [destroy, create, converge, idempotence, verify, destroy]
