# One of two clusters on one server each. The other one is east.yml.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: west
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
nodes:
  hosts:
    west1: {ansible_host: 10.96.0.11}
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
    # Its disks come from the other cluster. Only its address differs, because the clusters are in different networks.
    db1: {ansible_host: 10.96.0.101, vm_mirror: true, vm_wait: 0}
  vars:
    vm_cpu_model: Nehalem
    vm_memory: 64MiB
    vm_shutdown_timeout: 5 # It can't be asked to shut down.
    vm_disks: [{size: 64MiB, boot_order: 1}, {size: 64MiB, boot_order: 2}]
    vm_nics: [{network: lan}]
