# One of two clusters on one server each. The other one is west.yml.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: east
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      counter: {path: "{{ inventory_dir }}/counter.raw"}
nodes:
  hosts:
    east1: {ansible_host: 10.95.0.11}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
    ceph_pools: {vms: {size: 1, min_size: 1}}
    ceph_config: {global: {mon_allow_pool_size_one: "true", osd_pool_default_size: "1"}}
    ha_fencing: false
    ha_spare: false
    preflight_allow_few_nodes: true
    mirror_sites: {east: [10.95.0.11], west: [10.96.0.11]}
    mirror_secret: Mirror-of-the-lab
    mirror_interval: 60
vms:
  hosts:
    # Its system is a boot sector that writes to both disks; tests/lab/mirror/counter.py creates it.
    db1: {ansible_host: 10.95.0.101, vm_mirror: true, vm_wait: 0}
  vars:
    vm_cpu_model: Nehalem
    vm_memory: 64MiB
    vm_shutdown_timeout: 5 # It can't be asked to shut down.
    # The BIOS only shows a disk to its system if it has a place in the boot order.
    vm_disks: [{image: counter, boot_order: 1}, {size: 64MiB, boot_order: 2}]
    vm_nics: [{network: lan}]
