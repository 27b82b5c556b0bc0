# The manager's machine also has the backup store and the receiver of alerts; see tests/lab/selftest/conftest.py.
lab:
  children: {nodes: {}, vms: {}, manager: {}}
  vars:
    lab_name: selftest
    ansible_user: root
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
nodes:
  hosts:
    node1: {ansible_host: 10.163.0.11, ha_bmc: {address: 10.163.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.163.0.12, ha_bmc: {address: 10.163.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.163.0.13, ha_bmc: {address: 10.163.0.1, port: 6233, user: admin, password: Power-of-node3}}
  vars:
    network_bridges: {lan: {ports: [eno1]}, dmz: {ports: [eno3], addresses: []}}
    network_storage: {interface: eno2, cidr: 10.163.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
    backup_repository: rest:http://10.163.0.10:8000/
    backup_password: Backups-of-the-lab
vms:
  vars: {vm_cpu_model: Nehalem}
  hosts:
    # A bystander, named like a guest of the self-test.
    selftest-0a1b2c3d-main: {ansible_host: 10.163.0.101, vm_image: tiny, vm_memory: 128MiB, vm_wait: 0, vm_nics: [{network: lan}], vm_prefer: [node2]}
manager:
  hosts:
    console: {ansible_host: 10.163.0.10, monitoring_webhooks: ["http://127.0.0.1:8001/"]}
