# Guests, nodes, Ceph, the BMCs and the manager share one network.
lab:
  children: {nodes: {}, vms: {}, manager: {}}
  vars:
    lab_name: access
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      debian-13: {path: "{{ inventory_dir }}/../../build/lab/guest-debian-13.qcow2"}
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
nodes:
  hosts:
    node1: {ansible_host: 10.88.0.11, ha_bmc: {address: 10.88.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.88.0.12, ha_bmc: {address: 10.88.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.88.0.13, ha_bmc: {address: 10.88.0.1, port: 6233, user: admin, password: Power-of-node3}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
vms:
  hosts:
    web1: {ansible_host: 10.88.0.101, vm_disks: [{size: 256MiB}]}
    web2: {ansible_host: 10.88.0.102}
    db1: {ansible_host: 10.88.0.103, vm_disks: [{size: 256MiB}, {size: 128MiB}]}
  children:
    tiny:
      hosts: {web1: {}, web2: {}, db1: {}}
      vars: {ansible_user: root, vm_image: tiny, vm_memory: 128MiB, vm_wait: 0}
  vars:
    vm_cpu_model: Nehalem
    ansible_user: debian
    vm_image: debian-13
    vm_vcpus: 1
    vm_memory: 384MiB
    vm_nics: [{network: lan}]
manager:
  hosts:
    console: {ansible_host: 10.88.0.10, ansible_user: root}
