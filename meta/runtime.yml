---
# Made by `make docs`.
requires_ansible: ">=2.19.0"
plugin_routing:
  modules:
    ceph_config: {action_plugin: cairn.hci.config_file}
    ceph_external_pool: {action_plugin: cairn.hci.vm}
    ceph_info: {action_plugin: cairn.hci.vm}
    ceph_key: {action_plugin: cairn.hci.vm}
    ceph_key_info: {action_plugin: cairn.hci.vm}
    ceph_location: {action_plugin: cairn.hci.vm}
    ceph_mgr: {action_plugin: cairn.hci.config_file}
    ceph_osd: {action_plugin: cairn.hci.vm}
    ceph_pool: {action_plugin: cairn.hci.config_file}
    cib: {action_plugin: cairn.hci.vm}
    cloud_init_seed: {action_plugin: cairn.hci.vm}
    domain: {action_plugin: cairn.hci.vm}
    domain_info: {action_plugin: cairn.hci.vm}
    etcd_authority: {action_plugin: cairn.hci.vm}
    etcd_certificate: {action_plugin: cairn.hci.vm}
    etcd_member: {action_plugin: cairn.hci.vm}
    ha_info: {action_plugin: cairn.hci.vm}
    local_pool: {action_plugin: cairn.hci.vm}
    mirrored_pool: {action_plugin: cairn.hci.vm}
    nfs_pool: {action_plugin: cairn.hci.vm}
    node_image: {action_plugin: cairn.hci.vm}
    ovn_info: {action_plugin: cairn.hci.vm}
    pci_device: {action_plugin: cairn.hci.vm}
    rbd_image: {action_plugin: cairn.hci.vm}
    rbd_image_info: {action_plugin: cairn.hci.vm}
    rbd_trash: {action_plugin: cairn.hci.vm}
    rbd_trash_info: {action_plugin: cairn.hci.vm}
    restored_vm: {action_plugin: cairn.hci.vm}
    san_access: {action_plugin: cairn.hci.vm}
    san_pool: {action_plugin: cairn.hci.vm}
    storage_info: {action_plugin: cairn.hci.vm}
    tls_certificate: {action_plugin: cairn.hci.vm}
    tls_certificate_info: {action_plugin: cairn.hci.vm}
    vm_clone: {action_plugin: cairn.hci.vm}
    vm_copies: {action_plugin: cairn.hci.vm}
    vm_copy_choice: {action_plugin: cairn.hci.vm}
    vm_disk: {action_plugin: cairn.hci.vm}
    vm_identity: {action_plugin: cairn.hci.vm}
    vm_migration: {action_plugin: cairn.hci.vm}
    vm_pair: {action_plugin: cairn.hci.vm}
    vm_power: {action_plugin: cairn.hci.vm}
    vm_receive: {action_plugin: cairn.hci.vm}
    vm_record: {action_plugin: cairn.hci.vm}
    vm_rename: {action_plugin: cairn.hci.vm}
    vm_send: {action_plugin: cairn.hci.vm}
    vm_snapshot: {action_plugin: cairn.hci.vm}
    vm_steps: {action_plugin: cairn.hci.vm}
action_groups:
  all:
    - appliance_info
    - awake_node
    - awx_job
    - balance_info
    - benchmark
    - benchmark_probe
    - bmc_user
    - bridge
    - bridge_info
    - ceph_adoption_check
    - ceph_adoption_info
    - ceph_adoption_proposal
    - ceph_ansible_disks
    - ceph_ansible_run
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
    - cluster_move
    - cluster_node
    - cluster_node_info
    - config_file
    - debian_release
    - domain
    - domain_info
    - etcd_authority
    - etcd_certificate
    - etcd_member
    - firewall
    - first_login
    - ha_info
    - health_info
    - image_file
    - installation
    - libvirt_secret
    - local_pool
    - migration
    - mirrored_pool
    - mirrored_vm
    - nfs_pool
    - node_image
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
    - rbd_import
    - rbd_trash
    - rbd_trash_info
    - recovery
    - restored_vm
    - s3_user
    - san_access
    - san_pool
    - secure_boot_certificates
    - selftest
    - selftest_probe
    - server_info
    - settle
    - site_run
    - status
    - storage_info
    - support_archive
    - support_info
    - tiny_guest
    - tls_certificate
    - tls_certificate_info
    - trace
    - usage_report
    - verb
    - verification
    - vm
    - vm_backup
    - vm_clone
    - vm_copies
    - vm_copy_choice
    - vm_disk
    - vm_export
    - vm_identity
    - vm_logins
    - vm_migration
    - vm_pair
    - vm_power
    - vm_receive
    - vm_record
    - vm_rename
    - vm_send
    - vm_snapshot
    - vm_snapshot_info
    - vm_steps
    - vsphere_import
    - vsphere_info
    - work_info
    - xapi_cloud_vm
    - xapi_passthrough
    - xapi_sr
    - xapi_vm
    - xcp_proposal
