# Three containers and a manager that serves the installer. They are patient, because the fourth node is emulated.
all:
  vars:
    ansible_user: root
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
lab:
  children: {nodes: {}}
  vars:
    lab_name: fourth
    lab_environment:
      LAB_OSD_SIZE: 120G
      LAB_MEMORY: 6500M
      LAB_SSH_TIMEOUT: 120
nodes:
  hosts:
    node1: {ansible_host: 10.87.0.11}
    node2: {ansible_host: 10.87.0.12}
    node3: {ansible_host: 10.87.0.13}
  vars:
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.87.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
    libvirt_domain_type: qemu
    libvirt_reserved_memory: 1GiB
    ansible_ssh_timeout: 120
    ansible_ssh_args: -o ControlMaster=auto -o ControlPersist=10m -o ServerAliveInterval=60
    installer_reboot_timeout: 2400
    preflight_max_clock_skew: 2
    network_rollback_timeout: 600
    ceph_timeout: 900
    verify_timeout: 1200
    ha_token_ms: 60000
    ha_storage_timeout: 30
    ceph_config:
      global: {mon_warn_on_slow_ping_time: "60000", osd_heartbeat_grace: "120"}
      osd: {osd_pool_default_read_lease_ratio: "0.8"} # Ceph's default. With ours, reads stall while that node starts Pacemaker.
manager:
  hosts:
    console: {ansible_host: 10.87.0.10, manager_pxe: true}
