---
# Made by `make docs`.
requires_ansible: ">=2.19.0"
action_groups:
  all:
    - appliance_info
    - awake_node
    - balance_info
    - benchmark
    - benchmark_probe
    - bmc_user
    - bridge
    - bridge_info
    - ceph_config
    - ceph_external_pool
    - ceph_flag
    - ceph_fs
    - ceph_host
    - ceph_info
    - ceph_key
    - ceph_key_info
    - ceph_location
    - ceph_mgr
    - ceph_mirror
    - ceph_mon
    - ceph_osd
    - ceph_osd_daemon
    - ceph_osd_daemon_info
    - ceph_osd_map
    - ceph_osd_map_info
    - ceph_pool
    - ceph_purge
    - ceph_release
    - ceph_settle
    - ceph_share
    - cib
    - cloud_init_seed
    - cluster_node
    - cluster_node_info
    - config_file
    - debian_release
    - domain
    - domain_info
    - first_login
    - ha_info
    - image_file
    - installation
    - libvirt_secret
    - migration
    - mirrored_vm
    - node_info
    - outdated_info
    - ovn_info
    - ovn_network
    - pci_device
    - pci_device_info
    - preflight
    - proposal
    - rbd_image
    - rbd_image_info
    - rbd_import
    - recovery
    - restored_vm
    - s3_user
    - server_info
    - settle
    - site_run
    - tls_certificate
    - tls_certificate_info
    - trace
    - usage_report
    - vm
    - vm_backup
    - vm_clone
    - vm_disk
    - vm_export
    - vm_power
    - vm_rename
    - vm_snapshot
    - vm_snapshot_info
plugin_routing:
  modules:
    ceph_config_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use ceph_config in check mode.
    ceph_flag_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use ceph_flag in check mode.
    ceph_mgr_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use ceph_info.
    ceph_mon_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use ceph_info.
    ceph_osd_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use ceph_osd_map_info and ceph_osd_daemon_info.
    ceph_pool_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use ceph_pool in check mode.
    cib_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use ha_info, or cib in check mode.
    cloud_init_seed_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use cloud_init_seed in check mode.
    config_file_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use config_file in check mode.
    image_file_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use image_file in check mode.
    libvirt_secret_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use libvirt_secret in check mode.
    migration_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use ha_info.
    vm_info:
      tombstone:
        removal_version: 1.0.0
        warning_text: Use domain_info and ha_info.
