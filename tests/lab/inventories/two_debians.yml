# The smallest cluster that upgrade.yml takes, on Debian 12 with the roles' packages, and two tiny guests.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: two_debians
    # With less patience, the retries of a login can keep a busy guest from ever answering.
    lab_environment: {LAB_RELEASE: bookworm, LAB_SSH_TIMEOUT: 60}
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
nodes:
  hosts:
    node1: {ansible_host: 10.123.0.11, ha_bmc: {address: 10.123.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.123.0.12, ha_bmc: {address: 10.123.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.123.0.13, ha_bmc: {address: 10.123.0.1, port: 6233, user: admin, password: Power-of-node3}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.123.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
watched:
  hosts: {web1: {}}
vms:
  hosts:
    web1: {ansible_host: 10.123.0.101}
    # As release 1.1.0 has created it.
    cores: {ansible_host: 10.123.0.102, vm_hardware: 2}
  vars:
    vm_cpu_model: Nehalem
    ansible_user: root
    vm_image: tiny
    vm_vcpus: 1
    vm_memory: 128MiB
    vm_wait: 0
    vm_nics: [{network: lan}]
