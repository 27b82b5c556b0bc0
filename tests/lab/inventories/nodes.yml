# Like the demo's lab, but with five nodes, other networks and tiny guests. The last node has an older processor.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: nodes
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
nodes:
  hosts:
    node1: {ansible_host: 10.93.0.11, ha_bmc: {address: 10.93.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.93.0.12, ha_bmc: {address: 10.93.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.93.0.13, ha_bmc: {address: 10.93.0.1, port: 6233, user: admin, password: Power-of-node3}}
    node4: {ansible_host: 10.93.0.14, ha_bmc: {address: 10.93.0.1, port: 6234, user: admin, password: Power-of-node4}}
    node5: {ansible_host: 10.93.0.15, ha_bmc: {address: 10.93.0.1, port: 6235, user: admin, password: Power-of-node5}, lab_cpu: "avx2=off,fma=off"}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.93.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
vms:
  hosts:
    web1: {ansible_host: 10.93.0.101, vm_disks: [{size: 4GiB}]}
    db1: {ansible_host: 10.93.0.102, vm_disks: [{size: 4GiB}]}
  vars:
    ansible_user: root
    vm_image: tiny
    vm_vcpus: 1
    vm_memory: 128MiB
    vm_wait: 0
    vm_nics: [{network: lan}]
