# benchmarks/growth.py writes the nodes into its copy of this. The VMs have no operating system.
lab:
  children: {nodes: {}, vms: {}, manager: {}}
  vars:
    lab_name: growth
    lab_environment: {LAB_SSH_TIMEOUT: 60}
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
nodes:
  hosts:
    node1: {ansible_host: 10.116.0.11}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.116.1.0/24}
    ceph_monitors: [node1, node2, node3]
    ceph_osd_memory: 1GiB
    backup_repository: rest:http://10.116.0.10:8000/lab/
    backup_password: only-for-the-lab
    # All nodes share a few processors.
    ansible_ssh_args: -o ControlMaster=auto -o ControlPersist=10m -o ServerAliveInterval=60
    ansible_ssh_timeout: 60
    ceph_timeout: 300
    ha_token_ms: 20000
    ha_remote_timeout: 60
    ha_start_timeout: 300
    ha_storage_timeout: 10
    network_rollback_timeout: 300
    verify_timeout: 900
vms:
  hosts:
    vm[1:10]:
  vars: {vm_cpu_model: Nehalem, vm_memory: 64MiB, vm_disks: [{size: 16MiB}], vm_wait: 0}
manager:
  hosts:
    console: {ansible_host: 10.116.0.10, ansible_user: root}
