# Three nodes that serve others. The test runs the clients on node1.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: services
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
nodes:
  hosts:
    node1: {ansible_host: 10.112.0.11, ha_bmc: {address: 10.112.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.112.0.12, ha_bmc: {address: 10.112.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.112.0.13, ha_bmc: {address: 10.112.0.1, port: 6233, user: admin, password: Power-of-node3}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.112.1.0/24}
    ha_token_ms: 5000
    ha_storage_timeout: 5
    preflight_max_clock_skew: 2
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
    services_address: 10.112.0.20
    services_clients:
      k8s: {type: kubernetes, quota: 1GiB}
      cloud: {type: openstack, quota: 1GiB}
      render: {type: cephfs, shares: [media]}
      xen: {type: xcpng, quota: 1GiB, hosts: [10.112.0.11]}
      photos: {type: s3}
      small: {type: s3, quota: 1MiB}
    services_shares:
      media: {quota: 1GiB, nfs: [10.112.0.0/24]}
      archive: {nfs: [10.112.0.0/24], nfs_read_only: [10.112.0.11]}
      private: {nfs: [10.112.0.99]}
vms:
  vars: {vm_cpu_model: Nehalem}
  hosts:
    guest:
      ansible_host: 10.112.0.101
      ansible_user: debian
      vm_disks: [{size: 1GiB}]
      vm_power: stopped
      vm_vcpus: 1
      vm_memory: 384MiB
      vm_nics: [{network: lan}]
      vm_node: node1
