# Three nodes with Ceph, and three that only run VMs. Five of them vote; node6 is a remote node.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: night
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
nodes:
  hosts:
    node1: {ansible_host: 10.115.0.11, ha_bmc: {address: 10.115.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.115.0.12, ha_bmc: {address: 10.115.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.115.0.13, ha_bmc: {address: 10.115.0.1, port: 6233, user: admin, password: Power-of-node3}}
    node4: {ansible_host: 10.115.0.14, ha_bmc: {address: 10.115.0.1, port: 6234, user: admin, password: Power-of-node4}}
    node5: {ansible_host: 10.115.0.15, ha_bmc: {address: 10.115.0.1, port: 6235, user: admin, password: Power-of-node5}}
    node6: {ansible_host: 10.115.0.16, ha_bmc: {address: 10.115.0.1, port: 6236, user: admin, password: Power-of-node6}}
  children:
    storing:
      hosts: {node1: {}, node2: {}, node3: {}}
      vars: {ceph_osd_devices: [/dev/disk/by-id/nvme-*]}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.115.1.0/24}
    ceph_monitors: [node1, node2, node3]
    ceph_osd_memory: 1GiB
    ha_members_max: 5
    ha_token_ms: 10000
    ha_storage_timeout: 10
vms:
  hosts:
    vm[1:6]:
  vars:
    vm_cpu_model: Nehalem
    vm_memory: 64MiB
    vm_disks: [{size: 16MiB}]
    vm_shutdown_timeout: 1
    vm_wait: 0
