# The machine of somebody else's Ceph cluster; no playbook runs on it. It has the name of one of our nodes, as may happen.
lab:
  children: {nodes: {}}
  vars:
    lab_name: external-ceph
    lab_environment: {LAB_PACKAGES: roles} # It is built by hand, from packages that must be there.
nodes:
  hosts:
    node1: {ansible_host: 10.111.2.11, ceph_osd_devices: [/dev/disk/by-id/nvme-theirs]}
