# The lab of test-field. Its manager has secrets, too. The passwords must occur nowhere else, because tests search for them.
lab:
  children: {nodes: {}, vms: {}, manager: {}}
  vars:
    lab_name: field
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
nodes:
  hosts:
    alpha: {ansible_host: 10.82.0.11, ha_bmc: {address: 10.82.0.1, port: 6231, user: admin, password: Field-BMC-alpha}}
    beta: {ansible_host: 10.82.0.12, ha_bmc: {address: 10.82.0.1, port: 6232, user: admin, password: Field-BMC-beta}}
    gamma: {ansible_host: 10.82.0.13, ha_bmc: {address: 10.82.0.1, port: 6233, user: admin, password: Field-BMC-gamma, timeout: 5}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.82.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
vms:
  hosts:
    web1: {ansible_host: 10.82.0.101, vm_disks: [{size: 4GiB}]}
    web2: {ansible_host: 10.82.0.102}
    db1: {ansible_host: 10.82.0.103, vm_disks: [{size: 4GiB}, {size: 2GiB}]}
  vars:
    vm_cpu_model: Nehalem
    ansible_user: root
    vm_image: tiny
    vm_vcpus: 1
    vm_memory: 128MiB
    vm_wait: 0
    vm_nics: [{network: lan}]
manager:
  hosts:
    console: {ansible_host: 10.82.0.10, ansible_user: root}
