# One node with its own kernel, two disks and a share, but no cluster: for what the kernel does to a pool.
lab:
  children: {nodes: {}}
  vars:
    lab_name: alone
    lab_environment: {LAB_DRIVER: uml, LAB_MEMORY: 2G, LAB_SSH_TIMEOUT: 120}
    lab_storage_server: 10.69.0.5
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
nodes:
  hosts:
    node1: {ansible_host: 10.69.0.11}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    ceph_osd_devices: []
    storage_pools:
      fast: {kind: local, devices: [/dev/disk/by-id/ata-LAB_A, /dev/disk/by-id/ata-LAB_B]}
      nas: {kind: nfs, server: 10.69.0.5, path: /srv/vms}
