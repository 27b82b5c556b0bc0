# Like the demo's lab, but with other networks. The console makes its new VM like these, so they are real systems.
lab:
  children: {nodes: {}, vms: {}, manager: {}}
  vars:
    lab_name: manager
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      debian-13: {path: "{{ inventory_dir }}/../../build/lab/guest-debian-13.qcow2"}
nodes:
  hosts:
    node1: {ansible_host: 10.132.0.11, ha_bmc: {address: 10.132.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.132.0.12, ha_bmc: {address: 10.132.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.132.0.13, ha_bmc: {address: 10.132.0.1, port: 6233, user: admin, password: Power-of-node3}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.132.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
vms:
  hosts:
    web1: {ansible_host: 10.132.0.101, vm_disks: [{size: 4GiB}]}
    web2: {ansible_host: 10.132.0.102}
  vars:
    vm_cpu_model: Nehalem
    ansible_user: debian
    vm_image: debian-13
    vm_vcpus: 1
    vm_memory: 384MiB
    vm_nics: [{network: lan}]
manager:
  hosts:
    console: {ansible_host: 10.132.0.10, ansible_user: root}
