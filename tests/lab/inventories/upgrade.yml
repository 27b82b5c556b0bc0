# Like the demo's lab, but with other networks, tiny guests, and a stock Debian 12.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: upgrade
    # With less patience, the retries of a login can keep a busy guest from ever answering.
    lab_environment: {LAB_RELEASE: bookworm, LAB_PACKAGES: "", LAB_SSH_TIMEOUT: 60}
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
nodes:
  hosts:
    node1: {ansible_host: 10.120.0.11, ha_bmc: {address: 10.120.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.120.0.12, ha_bmc: {address: 10.120.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.120.0.13, ha_bmc: {address: 10.120.0.1, port: 6233, user: admin, password: Power-of-node3}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.120.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
vms:
  hosts:
    web1: {ansible_host: 10.120.0.101, vm_disks: [{size: 4GiB}]}
    web2: {ansible_host: 10.120.0.102}
    # It runs on node1, and must be able to go back. Emulated guests otherwise get all that their QEMU offers, as with host-passthrough.
    db1: {ansible_host: 10.120.0.103, vm_cpu_model: qemu64, vm_disks: [{size: 4GiB}, {size: 2GiB}]}
  vars:
    vm_cpu_model: Nehalem
    ansible_user: root
    vm_image: tiny
    vm_vcpus: 1
    vm_memory: 128MiB
    vm_wait: 0
    vm_nics: [{network: lan}]
