# Three nodes with two overlays. test_evpn.py extends one of them to a switch, which is a network namespace on node3.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: evpn
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
nodes:
  hosts:
    node1: {ansible_host: 10.133.0.11, ha_bmc: {address: 10.133.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.133.0.12, ha_bmc: {address: 10.133.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.133.0.13, ha_bmc: {address: 10.133.0.1, port: 6233, user: admin, password: Power-of-node3}}
  vars:
    ansible_user: root
    base_packages: [iputils-ping]
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.133.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
    network_overlays: {wide: {vni: 100}, own: {vni: 200}}
vms:
  hosts:
    web1:
      ansible_host: 10.133.0.101
      vm_prefer: [node2]
      vm_nics: [{network: lan}, {network: wide, address: 172.16.0.10/24}, {network: own, address: 172.17.0.10/24}]
  vars: {vm_cpu_model: Nehalem, ansible_user: root, vm_image: tiny, vm_vcpus: 1, vm_memory: 128MiB, vm_wait: 0}
