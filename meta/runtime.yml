---
# Made by `make docs`.
requires_ansible: ">=2.19.0"
plugin_routing:
  modules:
    ceph_config: {action_plugin: cairn.hci.config_file}
    ceph_info: {action_plugin: cairn.hci.step}
    ceph_key: {action_plugin: cairn.hci.step}
    ceph_key_info: {action_plugin: cairn.hci.step}
    ceph_location: {action_plugin: cairn.hci.step}
    ceph_mgr: {action_plugin: cairn.hci.config_file}
    ceph_osd: {action_plugin: cairn.hci.step}
    ceph_pool: {action_plugin: cairn.hci.config_file}
    cib: {action_plugin: cairn.hci.step}
    cloud_init_seed: {action_plugin: cairn.hci.step}
    domain: {action_plugin: cairn.hci.step}
    domain_info: {action_plugin: cairn.hci.step}
    ha_info: {action_plugin: cairn.hci.step}
    ovn_info: {action_plugin: cairn.hci.step}
    ovn_network: {action_plugin: cairn.hci.step}
    pci_device: {action_plugin: cairn.hci.step}
    rbd_image: {action_plugin: cairn.hci.step}
    rbd_image_info: {action_plugin: cairn.hci.step}
    rbd_trash: {action_plugin: cairn.hci.step}
    rbd_trash_info: {action_plugin: cairn.hci.step}
    tls_certificate: {action_plugin: cairn.hci.step}
    tls_certificate_info: {action_plugin: cairn.hci.step}
    vm: {action_plugin: cairn.hci.step}
    vm_clone: {action_plugin: cairn.hci.step}
    vm_disk: {action_plugin: cairn.hci.step}
    vm_migration: {action_plugin: cairn.hci.step}
    vm_power: {action_plugin: cairn.hci.step}
    vm_rename: {action_plugin: cairn.hci.step}
    vm_snapshot: {action_plugin: cairn.hci.step}
action_groups:
  all:
    - appliance_info
    - awx_job
    - balance_info
    - benchmark
    - bmc_user
    - bridge
    - bridge_info
    - ceph_adoption_check
    - ceph_adoption_info
    - ceph_adoption_proposal
    - ceph_ansible_run
    - ceph_config
    - ceph_flag
    - ceph_fs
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
    - ceph_settle
    - ceph_share
    - cib
    - cloud_init_seed
    - cluster_move
    - cluster_node
    - cluster_node_info
    - config_file
    - domain
    - domain_info
    - firewall
    - first_login
    - ha_info
    - health_info
    - image_file
    - libvirt_secret
    - migration
    - node_info
    - node_library
    - outdated_info
    - ovn_info
    - ovn_network
    - pci_device
    - pci_device_info
    - preflight
    - proposal
    - rbd_image
    - rbd_image_info
    - rbd_trash
    - rbd_trash_info
    - recovery
    - s3_user
    - selftest
    - server_info
    - settle
    - site_run
    - status
    - step
    - support_archive
    - tls_certificate
    - tls_certificate_info
    - trace
    - usage_report
    - verb
    - verification
    - vm
    - vm_backup
    - vm_clone
    - vm_disk
    - vm_export
    - vm_migration
    - vm_power
    - vm_rename
    - vm_snapshot
    - vm_snapshot_info
    - vsphere_info
    - wanted
    - work_info
    - xapi_cloud_vm
    - xapi_passthrough
    - xapi_sr
    - xcp_proposal
