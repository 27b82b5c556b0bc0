# Two groups of VMs, which have no operating system.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: reports
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
nodes:
  hosts:
    node1: {ansible_host: 10.114.0.11, ha_bmc: {address: 10.114.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.114.0.12, ha_bmc: {address: 10.114.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.114.0.13, ha_bmc: {address: 10.114.0.1, port: 6233, user: admin, password: Power-of-node3}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.114.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
    # The machine may be busy with other labs.
    ha_token_ms: 10000
    ha_storage_timeout: 10
    preflight_max_clock_skew: 2
vms:
  children:
    shop:
      hosts:
        web1: {vm_disks: [{size: 1GiB}]}
        db1: {vm_disks: [{size: 2GiB}, {size: 1GiB}], vm_power: stopped, vm_vcpus: 2, vm_memory: 128MiB}
    office:
      hosts:
        wiki: {vm_disks: [{size: 1GiB}], vm_power: stopped}
  vars:
    vm_cpu_model: Nehalem
    vm_memory: 64MiB
    vm_guest_agent: false
    vm_wait: 0
