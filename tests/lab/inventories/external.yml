# Three nodes without disks, which use the Ceph cluster in external-ceph.yml.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: external
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
nodes:
  hosts:
    node1: {ansible_host: 10.111.0.11}
    node2: {ansible_host: 10.111.0.12}
    node3: {ansible_host: 10.111.0.13}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    ceph_external:
      conf: "{{ lookup('file', inventory_dir ~ '/cairn.conf') }}"
      keyring: "{{ lookup('file', inventory_dir ~ '/cairn.keyring') }}"
    ceph_pools: {cairn: {}}
    ceph_osd_devices: []
    ha_storage_timeout: 3
    ha_token_ms: 3000
vms:
  hosts:
    web1: {ansible_host: 10.111.0.101, vm_image: tiny, vm_memory: 128MiB, vm_backup: never, vm_wait: 0}
    small: {ansible_host: 10.111.0.102, vm_disks: [{size: 16MiB}], vm_memory: 64MiB, vm_power: stopped}
  vars:
    vm_cpu_model: Nehalem
    ansible_user: root
    vm_vcpus: 1
    vm_nics: [{network: lan}]
writers:
  hosts: {web1: {}}
