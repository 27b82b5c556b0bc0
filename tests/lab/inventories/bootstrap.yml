# Only for the lab: three stock servers, of which bootstrap.yml knows nothing but their addresses and passwords.
lab:
  children: {nodes: {}}
  vars:
    lab_name: bootstrap
    lab_environment:
      LAB_OSD_SIZE: 120G
      LAB_PACKAGES: "" # With those of the roles, every server would have sudo.
nodes:
  hosts:
    node1: {ansible_host: 10.92.0.11, ha_bmc: {address: 10.92.0.21}, lab_login: su, lab_ipmi: open, lab_dhcp: true}
    node2:
      ansible_host: 10.92.0.12
      ha_bmc: {address: 10.92.0.22}
      lab_login: sudo
      lab_ipmi: open
      ceph_osd_devices: [/dev/disk/by-id/nvme-LAB_data, /dev/disk/by-id/nvme-*]
    node3: {ansible_host: 10.92.0.13, ha_bmc: {address: 10.92.0.23}, lab_login: su, lab_ipmi: locked}
  vars:
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
