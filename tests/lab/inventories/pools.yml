# Three nodes with their own kernels, a pool of each kind, and a VM on each but the mirrored one. The lab's storage server has the
# share and the LUN, which the nodes reach on the management network and on the storage network.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: pools
    lab_environment: {LAB_DRIVER: uml, LAB_MEMORY: 4G, LAB_SSH_TIMEOUT: 120}
    lab_storage_server: 10.85.0.5
    ansible_ssh_timeout: 90
    ansible_ssh_args: -o ControlMaster=auto -o ControlPersist=10m -o ServerAliveInterval=60
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
nodes:
  hosts:
    node1: {ansible_host: 10.85.0.11, ha_bmc: {address: 10.85.0.1, port: 6231, user: admin, password: Power-of-node1, timeout: 20}}
    node2: {ansible_host: 10.85.0.12, ha_bmc: {address: 10.85.0.1, port: 6232, user: admin, password: Power-of-node2, timeout: 20}}
    node3: {ansible_host: 10.85.0.13, ha_bmc: {address: 10.85.0.1, port: 6233, user: admin, password: Power-of-node3, timeout: 20}}
  vars:
    ansible_user: root
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.85.1.0/24}
    storage_pools:
      fast: {kind: local, devices: [/dev/disk/by-id/ata-LAB_LOCAL]}
      twice: {kind: mirrored, devices: [/dev/disk/by-id/ata-LAB_MIRRORED]}
      nas: {kind: nfs, server: 10.85.1.5, path: /srv/vms}
      san:
        kind: san
        wwids: [36001405ca1200000000000000000000a]
        iscsi: {portals: [10.85.0.5, 10.85.1.5], target: "iqn.2027-01.test.cairn:san", user: cairn, password: Secret-of-the-san}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
    libvirt_reserved_memory: 1GiB
    ha_storage_fencing: with
    ha_watchdog: none
    # User Mode Linux is slow; see lab/uml_variables.yml.
    network_rollback_timeout: 300
    ha_token_ms: 20000
    ha_storage_timeout: 15
    ha_start_timeout: 300
    ceph_timeout: 600
    verify_timeout: 600
    ceph_config:
      mon:
        clog_to_monitors: default=true audit=false
        mon_clock_drift_allowed: "1"
        mon_lease: "15"
        mon_election_timeout: "10"
        mon_tick_interval: "5"
        paxos_propose_interval: "1"
      global:
        mon_warn_on_slow_ping_time: "60000"
        osd_heartbeat_grace: "120"
        mon_client_ping_interval: "10"
        mon_client_ping_timeout: "30"
        mon_client_hunt_interval: "3"
vms:
  hosts:
    ceph1: {ansible_host: 10.85.0.101, vm_prefer: [node3], vm_disks: [{size: 256MiB}]}
    local1: {ansible_host: 10.85.0.102, vm_prefer: [node1], vm_disks: [{size: 256MiB, pool: fast}]}
    nas1: {ansible_host: 10.85.0.103, vm_prefer: [node2], vm_disks: [{size: 256MiB, pool: nas}]}
    san1: {ansible_host: 10.85.0.104, vm_prefer: [node3], vm_disks: [{size: 256MiB, pool: san}]}
  vars:
    ansible_user: root
    vm_cpu_model: Nehalem
    vm_image: tiny
    vm_vcpus: 1
    vm_memory: 128MiB
    vm_wait: 0
    vm_nics: [{network: lan}]
