# An inventory that every release understands.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: release
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR -o KexAlgorithms=curve25519-sha256
nodes:
  hosts:
    node1: {ansible_host: 10.117.0.11, ha_bmc: {address: 10.117.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.117.0.12, ha_bmc: {address: 10.117.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.117.0.13, ha_bmc: {address: 10.117.0.1, port: 6233, user: admin, password: Power-of-node3}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.117.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
    # Agreeing on the audit log takes half of the monitors' processor time.
    ceph_config: {mon: {clog_to_monitors: default=true audit=false}}
    backup_repository: rest:http://10.117.0.11:8000/lab/
    backup_password: a secret of the lab
vms:
  hosts:
    vm[1:2]:
    vm3: {vm_power: stopped}
  vars:
    vm_cpu_model: Nehalem
    vm_memory: 64MiB
    vm_disks: [{size: 16MiB}]
    vm_nics: [{network: lan}]
    vm_wait: 0
