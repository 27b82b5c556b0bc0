# Only for the lab: the servers of tests/lab/brought/hosts.ini.
lab:
  children: {nodes: {}}
  vars:
    lab_name: brought
nodes:
  hosts:
    old1: {ansible_host: 10.118.0.11, ha_bmc: {address: 10.118.0.1, port: 6231, user: admin, password: Power-of-old1}}
    old2: {ansible_host: 10.118.0.12, ha_bmc: {address: 10.118.0.1, port: 6232, user: admin, password: Power-of-old2}}
    old3: {ansible_host: 10.118.0.13, ha_bmc: {address: 10.118.0.1, port: 6233, user: admin, password: Power-of-old3}}
  vars:
    network_bridges: {br0: {ports: [eno1]}}
    network_storage: {interface: eno2}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
