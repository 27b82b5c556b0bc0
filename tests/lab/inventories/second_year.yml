# Two rooms of two nodes, and a witness. The test adds the VMs.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: second_year
    lab_environment: {LAB_SSH_TIMEOUT: 60, ANSIBLE_TIMEOUT: 60}
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
nodes:
  hosts:
    # The first by name, so that everything that takes the first node meets the witness.
    arbiter: {ansible_host: 10.119.0.19, ha_witness: true, ceph_osd_devices: []}
    east1: {ansible_host: 10.119.0.11, ha_failure_domain: east, ha_bmc: {address: 10.119.0.1, port: 6241, user: admin, password: Power-of-east1}}
    west1: {ansible_host: 10.119.0.12, ha_failure_domain: west, ha_bmc: {address: 10.119.0.1, port: 6242, user: admin, password: Power-of-west1}}
    east2: {ansible_host: 10.119.0.13, ha_failure_domain: east, ha_bmc: {address: 10.119.0.1, port: 6243, user: admin, password: Power-of-east2}}
    west2: {ansible_host: 10.119.0.14, ha_failure_domain: west, ha_bmc: {address: 10.119.0.1, port: 6244, user: admin, password: Power-of-west2}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.119.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
    ceph_osd_class: fast
    ceph_copies: 4
    ha_survive: domain
    # Five nodes share two processors.
    ha_token_ms: 20000
    ha_storage_timeout: 10
    ceph_timeout: 300
    verify_timeout: 900
vms:
  vars: {vm_cpu_model: Nehalem}
  hosts:
    idle: {vm_vcpus: 1, vm_memory: 64MiB, vm_disks: [{size: 16MiB}], vm_nics: [], vm_wait: 0}
