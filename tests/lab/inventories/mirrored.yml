# Three nodes with their own kernels and no Ceph: the records are in etcd, and each VM has its disk on a pair of nodes.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: mirrored
    lab_environment: {LAB_DRIVER: uml, LAB_PACKAGES: roles-without-ceph, LAB_MEMORY: 3G, LAB_OSD_SIZE: 3G, LAB_SSH_TIMEOUT: 120}
    ansible_ssh_timeout: 90
    ansible_ssh_args: -o ControlMaster=auto -o ControlPersist=10m -o ServerAliveInterval=60
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
nodes:
  hosts:
    node1: {ansible_host: 10.86.0.11, ha_bmc: {address: 10.86.0.1, port: 6231, user: admin, password: Power-of-node1, timeout: 20}}
    node2: {ansible_host: 10.86.0.12, ha_bmc: {address: 10.86.0.1, port: 6232, user: admin, password: Power-of-node2, timeout: 20}}
    node3: {ansible_host: 10.86.0.13, ha_bmc: {address: 10.86.0.1, port: 6233, user: admin, password: Power-of-node3, timeout: 20}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.86.1.0/24}
    storage_pools:
      twice: {kind: mirrored, devices: [/dev/disk/by-id/ata-LAB_LOCAL]}
    libvirt_reserved_memory: 1GiB
    ha_storage_fencing: with
    ha_watchdog: none
    # User Mode Linux is slow; see lab/uml_variables.yml.
    network_rollback_timeout: 300
    ha_token_ms: 20000
    ha_storage_timeout: 15
    ha_start_timeout: 300
    verify_timeout: 600
vms:
  hosts:
    one: {ansible_host: 10.86.0.101, vm_pair: [node1, node2], vm_prefer: [node1]}
    two: {ansible_host: 10.86.0.102, vm_pair: [node2, node3], vm_prefer: [node2]}
    three: {ansible_host: 10.86.0.103} # Its pair is chosen.
  vars:
    ansible_user: root
    vm_cpu_model: Nehalem
    vm_image: tiny
    vm_vcpus: 1
    vm_memory: 128MiB
    vm_disks: [{size: 256MiB}]
    vm_wait: 0
    vm_nics: [{network: lan}]
