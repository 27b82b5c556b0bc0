# The cluster whose data the tests lose and bring back. Those that need Debian in a guest add one.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: data
    lab_environment: {LAB_SSH_TIMEOUT: 20}
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
      debian-13: {path: "{{ inventory_dir }}/../../build/lab/guest-debian-13.qcow2"}
nodes:
  hosts:
    node1: {ansible_host: 10.94.0.11, ha_bmc: {address: 10.94.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.94.0.12, ha_bmc: {address: 10.94.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.94.0.13, ha_bmc: {address: 10.94.0.1, port: 6233, user: admin, password: Power-of-node3}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.94.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
vms:
  hosts:
    web1: {ansible_host: 10.94.0.101, ansible_user: root, vm_disks: [{size: 1GiB}]}
    db1: {ansible_host: 10.94.0.103, ansible_user: root, vm_disks: [{size: 1GiB}, {size: 2GiB}]}
  vars:
    vm_cpu_model: Nehalem
    ansible_user: debian
    vm_image: tiny
    vm_vcpus: 1
    vm_memory: 128MiB
    vm_wait: 0
    vm_nics: [{network: lan}]
    vm_backup_test: never # One test asks for it.
    vm_prefer: [node1] # It has the repository, so no test kills it.
