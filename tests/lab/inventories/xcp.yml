# Only for the lab: the machines behind the VMs that xcp.yml creates in the stand-in of a pool. It proposes these names and addresses by itself.
lab:
  children: {nodes: {}, manager: {}}
  vars:
    lab_name: xcp
    ansible_user: root
nodes:
  hosts:
    cairn-xcp1: {ansible_host: 10.141.0.4, ceph_osd_devices: [/dev/disk/by-id/nvme-LAB_xcp1]}
    cairn-xcp2: {ansible_host: 10.141.0.5, ceph_osd_devices: [/dev/disk/by-id/nvme-LAB_xcp2]}
    cairn-xcp3: {ansible_host: 10.141.0.6, ceph_osd_devices: [/dev/disk/by-id/nvme-LAB_xcp3]}
manager:
  hosts:
    cairn-console: {ansible_host: 10.141.0.7}
