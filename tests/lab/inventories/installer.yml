# Only for the lab: three machines without an operating system, of which bootstrap.yml knows nothing but their addresses.
lab:
  children: {nodes: {}}
  vars:
    lab_name: installer
    lab_environment:
      LAB_DRIVER: qemu
      LAB_OSD_SIZE: 120G
      LAB_MEMORY: 6500M
      LAB_SSH_TIMEOUT: 120
      ANSIBLE_TIMEOUT: 120
      ANSIBLE_SSH_ARGS: -o ControlMaster=auto -o ControlPersist=10m -o ServerAliveInterval=60
nodes:
  hosts:
    node1:
      ansible_host: 10.88.0.11
      lab_empty: uefi
      installer_disks: [/dev/disk/by-id/ata-SYSTEM_left, /dev/disk/by-id/ata-SYSTEM_right]
    node2:
      ansible_host: 10.88.0.12
      lab_empty: bios
      installer_disks: [/dev/disk/by-id/ata-SYSTEM_upper, /dev/disk/by-id/ata-SYSTEM_lower]
    node3: {ansible_host: 10.88.0.13, lab_empty: bios}
  vars:
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
