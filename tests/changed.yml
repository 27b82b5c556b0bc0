---
# What "make test-changed" runs for a file. tests/unit/test_changed.py holds this table complete.

# Round estimates for two cores without KVM. SUITE:NAME is the file test_NAME.py of a suite, which runs with ONLY=NAME.
minutes:
  command: 1
  console: 5
  execution-environment: 10
  forms: 3
  galaxy: 2
  last-release: 15
  lint: 5
  newest: 5
  passthrough-smoke: 30
  sanity: 5
  sanity-newest: 5
  site: 2
  types: 2
  units: 10
  vcenter: 5
  test: 26
  test-access: 45
  test-access:firewall: 25
  test-adoption: 10
  test-api: 10
  test-backup: 60
  test-backup:backup: 40
  test-backup:restore: 25
  test-bootstrap: 40
  test-brought: 30
  test-ceph-ansible: 120
  test-day: 30
  test-day:away: 10
  test-disks: 75
  test-disks:disks: 35
  test-disks:guests: 30
  test-disks:hardware: 10
  test-disks:xen: 15
  test-edits: 35
  test-edits:bad_input: 15
  test-evening: 15
  test-field: 50
  test-field:network: 15
  test-field:power: 20
  test-field:secrets: 20
  test-fourth: 120
  test-installer: 30
  test-interrupted: 50
  test-joining: 20
  test-kernel: 42
  test-long: 600
  test-long:200_vms: 180
  test-long:growth: 90
  test-long:predictions: 60
  test-long:two_debians: 10
  test-long:upgrade: 90
  test-manager: 65
  test-manager:grafana: 25
  test-manager:manager: 50
  test-migrations: 40
  test-mirror: 30
  test-mirrored: 180
  test-evpn: 12
  test-networks: 80
  test-networks:connections: 25
  test-networks:pools: 15
  test-networks:rules: 15
  test-night: 75
  test-night:night: 45
  test-night:planners: 25
  test-operations: 45
  test-operations:disks: 20
  test-operations:operations: 30
  test-outages: 65
  test-ovn: 25
  test-partial: 25
  test-passthrough: 130
  test-pci: 20
  test-pools: 120
  test-random: 60
  test-relocation: 35
  test-reinstall: 25
  test-release: 25
  test-removal: 40
  test-resumed: 25
  test-rooms: 30
  test-rooms:reports: 15
  test-second-year: 100
  test-selftest: 25
  test-servers: 20
  test-services: 40
  test-services:external: 20
  test-services:services: 25
  test-vlans: 10
  test-vmware: 20
  test-wide: 50
  test-xcp: 30

# A target that another one includes doesn't run twice.
includes:
  test-manager: [console, forms, test-api]
  test-release: [last-release]
  test-vmware: [vcenter]
  test-wide: [console, test-evening]

# "make test" has these. They only run if nothing but them and the cheap ones is selected, because they are then the only proof.
left_to_test: [forms, lint, types, units]
cheap: [site]

unknown: [test-wide]

# A path is a file or a folder; * stays within one name, and braces work as in a shell. Each of these rows counts.
also:
  - what: RBD images and UEFI variables
    run: [test-wide]
    paths:
      - plugins/module_utils/{cluster/volumes/{images,secure_boot}.py,engines/pools/{ceph,image*.py}}
  - {what: the locks of disks, run: [test-outages], paths: [plugins/module_utils/engines/pools/ceph/lock.py]}
  - {what: the seeds of cloud-init, run: [test-evening], paths: [plugins/module_utils/cluster/volumes/seeds.py]}
  - {what: erasing a node without Ceph, run: [test-mirrored], paths: [playbooks/node/erase.yml]}
  - {what: etcd's part of procedures, run: [test-mirrored], paths: ["playbooks/store/{etcd,part.yml}"]}
  - {what: moving VMs away and back, run: ["test-operations:operations"], paths: ["playbooks/node/{empty,refill}.yml"]}
  - {what: Ceph's part of an upgrade, run: ["test-long:upgrade"], paths: ["playbooks/store/ceph/{*upgraded,can_reboot}.yml"]}
  - what: plugins
    run: [sanity]
    paths: [plugins]
  - what: what a cluster installs or stores
    run: [last-release]
    paths:
      - roles/*/*/*
      - plugins/module_utils/base/{formats,library}.py
      - plugins/plugin_utils/{common/renamed,planning/inherited,runs/programs}.py
      - plugins/{action/recovery,plugin_utils/bootstrap/inventory_folder}.py
      - plugins/module_utils/{cluster/sites/record.py,verbs/backup/{job,manifests,restic}.py,verbs/restore/repository.py}
      - plugins/module_utils/{verbs/second_cluster/{guard,vm}.py,verbs/snapshot/{records,take}.py}
      - plugins/module_utils/{engines/pools/drbd/table.py,engines/pools/stored/table.py}
      - plugins/module_utils/{cluster/operations/{custody,records}.py,verbs/move_to_cluster/ticket.py}
      - plugins/module_utils/{cluster/ha/{changeover,former,table}.py,programs/steps/changeover.py}

# Only the first row that has a file counts, so narrow rows stand before wide ones. Name the one suite that proves the code best.
# After these rows, tests/lab/NAME and molecule/NAME select test-NAME.
first:
  # Documentation, and what is published
  - {what: a page that a test follows, run: [test-evening, site], paths: [docs/handbook/first-evening.md]}
  - {what: a page that a test follows, run: ["test-services:external", site], paths: [docs/handbook/setup/external-ceph.md]}
  - {what: what generates the documentation, run: [lint, types, units, site], paths: ["docs/*.py"]}
  - what: documentation
    run: [lint, site]
    paths: ["*.md", "{lab,manager,roles/*}/README.md", docs, changelogs, manager/cairn.1]
  - {what: the artifact, run: [galaxy, sanity], paths: [LICENSE, galaxy.yml, tests/config.yml]}
  - {what: the list of modules, run: [sanity], paths: [meta/runtime.yml, plugins/doc_fragments]}
  - what: the image for AWX
    run: [execution-environment]
    paths: [execution-environment.yml, "meta/{ee-requirements.txt,execution-environment.yml}", tests/execution_environment.sh, collections/requirements.yml]
  - {what: the newest ansible-core, run: [newest, sanity-newest], paths: ["requirements-newest.*"]}
  - {what: settings of the linters, run: [lint], paths: [.ansible-lint, .gitignore]}

  # Tests, and the lab
  - what: '"make test" itself'
    run: [test]
    paths: [.ci, Makefile, pyproject.toml, tests/lab/story, tests/quick_ansible.py, inventories/lab, collections, .config, "molecule/*.yml"]
  - {what: the tools and Ansible's settings, run: [test-wide], paths: ["requirements{.txt,-dev.*}", ansible.cfg]}
  - {what: the releases, run: [last-release], paths: [tests/releases.yml, tests/unit/last_release.py]}
  - {what: the simulated cluster, run: [console, forms], paths: [tests/console, tests/unit/manager/demo]}
  - {what: the examples of modules, run: [units], paths: [tests/examples]}
  - {what: the installed command, run: [command], paths: [tests/command]}
  - {what: the simulated vCenter, run: [vcenter], paths: [tests/vcenter]}
  - {what: tests against real servers, run: [test-servers], paths: [tests/servers]}
  - {what: benchmarks that a suite runs, run: ["test-night:planners"], paths: ["benchmarks/{balance,_pairs,_table,scheduler}.py"]}
  - what: what only unit tests check
    run: [lint, types, units]
    paths:
      [tests/unit, "tests/changed.*", benchmarks, inventories/example, playbooks/awx.yml, tests/awx.py,
       "plugins/*/{awx_job,bootstrap/awx_job,common/pinned_keys,job_templates}.*"]
  - {what: a long test, run: ["test-long:200_vms"], paths: [tests/lab/second_year/test_200_vms.py]}
  - {what: a long test, run: ["test-long:growth"], paths: [tests/lab/night/test_growth.py, tests/lab/inventories/growth.yml]}
  - {what: a long test, run: ["test-long:predictions"], paths: [tests/lab/manager/test_predictions.py]}
  - {what: a long test, run: ["test-long:two_debians"], paths: [tests/lab/release/test_two_debians.py, tests/lab/inventories/two_debians.yml]}
  - {what: a long test, run: ["test-long:upgrade"], paths: [tests/lab/release/test_upgrade.py, tests/lab/inventories/upgrade.yml]}
  - {what: its inventory, run: [test, test-wide, test-day, "test-long:predictions"], paths: [molecule/default]}
  - {what: its inventory, run: [test-pci, test-vlans], paths: [molecule/vlans]}
  - {what: its inventory, run: [test-edits, test-interrupted, test-reinstall], paths: [tests/lab/inventories/acceptance.yml]}
  - {what: its inventory, run: [test-adoption, test-ceph-ansible], paths: [tests/lab/inventories/adoption.yml]}
  - {what: its inventory, run: [test-bootstrap, test-resumed], paths: [tests/lab/inventories/bootstrap.yml]}
  - {what: its inventory, run: [test-brought], paths: [tests/lab/inventories/brought.yml]}
  - {what: its inventory, run: [test-xcp], paths: [tests/lab/inventories/xcp.yml]}
  - {what: its inventory, run: [test-ceph-ansible], paths: [tests/lab/inventories/ceph_ansible.yml]}
  - {what: its inventory, run: [test-backup, test-disks, test-mirror, test-vmware], paths: [tests/lab/inventories/data.yml]}
  - {what: its inventory, run: [test-mirror, test-relocation], paths: ["tests/lab/inventories/{east,west}.yml"]}
  - {what: its inventory, run: [test-services], paths: ["tests/lab/inventories/{external,external-ceph,services}.yml"]}
  - {what: its inventory, run: [test-migrations, test-outages, test-partial, test-random], paths: [tests/lab/inventories/faults.yml]}
  - {what: its inventory, run: [test-field], paths: [tests/lab/inventories/field.yml]}
  - {what: its inventory, run: [test-fourth], paths: [tests/lab/inventories/fourth.yml]}
  - {what: its inventory, run: [test-installer], paths: [tests/lab/inventories/installer.yml]}
  - {what: its inventory, run: [test-manager], paths: [tests/lab/inventories/manager.yml]}
  - {what: its inventory, run: [test-access], paths: [tests/lab/inventories/access.yml]}
  - {what: its inventory, run: [test-evpn], paths: [tests/lab/inventories/evpn.yml]}
  - {what: its inventory, run: [test-networks], paths: [tests/lab/inventories/networks.yml]}
  - {what: its inventory, run: [test-night], paths: [tests/lab/inventories/night.yml]}
  - {what: its inventory, run: [test-joining, test-removal], paths: [tests/lab/inventories/nodes.yml]}
  - {what: its inventory, run: [test-operations], paths: [tests/lab/inventories/operations.yml]}
  - {what: its inventory and its storage server, run: [test-pools], paths: ["tests/lab/inventories/{pools,alone}.yml", lab/storage_server.py]}
  - {what: its inventory, run: [test-mirrored], paths: [tests/lab/inventories/mirrored.yml, inventories/lab-mirrored]}
  - {what: the service of mirrored pools, run: [test-mirrored], paths: ["roles/pools/*/*{mirrored,drbd}*"]}
  - what: pools outside Ceph
    run: [test-pools]
    paths:
      - roles/pools
      - plugins/module_utils/engines/pools/nfs
      - plugins/{*/storage/kinds.py,*/vm/holders.py}
      - plugins/module_utils/{cluster/state/pools.py,programs/steps/nfs_pool.py}
  - {what: volumes at a start or a migration, run: [test-pools], paths: ["plugins/module_utils/{programs/agent/volumes.py,verbs/migrate/disks.py}"]}
  - what: backups and restores outside Ceph
    run: [test-pools]
    paths: ["plugins/module_utils/{engines/libvirt/pull.py,programs/selftest/pools.py,verbs/backup/served.py,verbs/restore/copied.py}"]
  - what: mirrored pools
    run: [test-mirrored]
    paths: ["plugins/module_utils/{engines/pools/{drbd,lvm},programs/agent/drbd_service.py,programs/steps/mirrored_pool.py}"]
  - what: moves and choices of copies
    run: [test-mirrored]
    paths:
      - plugins/*/verbs/copies.py
      - plugins/module_utils/{programs/steps/{vm_copies,vm_copy_choice}.py,verbs/migrate/copies.py}
      - playbooks/vm/{pair,choose_copy}.yml
  - {what: base images without Ceph, run: [test-mirrored], paths: [plugins/module_utils/cluster/volumes/base_images.py]}
  - what: etcd
    run: [test-mirrored]
    paths:
      - roles/etcd
      - plugins/module_utils/{engines/etcd.py,engines/store/{etcd,etcd_authority,etcd_member,etcd_report}.py,programs/agent/etcd_mark.py}
      - plugins/module_utils/programs/steps/{etcd_authority,etcd_certificate,etcd_member}.py
  - what: pools on LVM
    run: [test-pools]
    paths:
      - plugins/module_utils/{engines/disk/erasing.py,engines/pools/{local,san},programs/agent/san.py}
      - plugins/module_utils/programs/steps/{local_pool,san_access,san_pool}.py
  - {what: its inventory, run: [test-release], paths: [tests/lab/inventories/release.yml]}
  - {what: its inventory, run: [test-rooms], paths: ["tests/lab/inventories/{reports,rooms}.yml"]}
  - {what: its inventory, run: [test-second-year], paths: [tests/lab/inventories/second_year.yml]}
  - {what: its inventory, run: [test-selftest], paths: [tests/lab/inventories/selftest.yml]}
  - {what: faults at random, run: [test-random], paths: ["tests/lab/harness/{drawing,files/request}.py"]}
  - {what: nodes of User Mode Linux, run: [test-vlans, test-kernel], paths: ["lab/uml*", lab/monitor.py]}

  # Installation
  - what: the installer (the suite is skipped without KVM)
    run: [test-installer]
    paths: [installer, roles/installer, "plugins/module_utils/{programs/steps/installation.py,verbs/installer}"]
  - what: servers that boot from the manager
    run: [test-fourth]
    paths: ["manager/cairn/server/{,web/pages/}newcomers.py", "roles/manager/*/*pxe*"]
  - what: bootstrap.yml
    run: [test-bootstrap]
    paths:
      - playbooks/{bootstrap.yml,first}
      - plugins/*/{bmc_password.py,bmc_user.py,bootstrap,first_login.py,proposal.py,server_info.py,site_run.py}
      - plugins/module_utils/verbs/discovery
      - plugins/module_utils/engines/node/bmc_user.py
      - manager/cairn/cli/bootstrap.py
      - tests/lab/harness/{person,room}.py
  - what: the storage of a pool of XCP-ng
    run: [test-xcp]
    paths:
      - playbooks/xcp.yml
      - plugins/plugin_utils/xcp
      - plugins/*/{xapi_cloud_vm,xapi_passthrough,xapi_sr,xcp_proposal}.py
      - plugins/module_utils/engines/image/xapi.py
      - tests/xcp
  - what: the adoption of a Ceph
    run: [test-adoption]
    paths:
      - playbooks/{adopt.yml,steps/adoption.yml,steps/consent.yml}
      - plugins/{*/{adoption,ceph_adoption*,ceph_ansible*},*/planning/adoption.py}
      - plugins/module_utils/{programs/steps/ceph_ansible_disks.py,verbs/adoption}
      - roles/ceph/tasks/{adopt*,ceph_ansible.yml}
      - tests/lab/harness/adoption.py
  - what: the upgrade of Debian
    run: ["test-long:upgrade"]
    paths: ["playbooks/{,rolling/}upgrade*", "roles/base/*/*upgrade*", "plugins/module_utils/{engines/node/release.py,programs/steps/debian_release.py}"]
  - {what: whose Ceph the nodes have, run: [test-reinstall], paths: [plugins/plugin_utils/cluster/ceph.py, plugins/module_utils/engines/ceph/owner.py]}
  - what: new nodes
    run: [test-joining]
    paths:
      - plugins/plugin_utils/cluster/members.py
      - plugins/module_utils/{engines/ceph/mon.py,engines/libvirt/cpu.py}
  - what: the removal of nodes
    run: [test-removal]
    paths: ["playbooks/{remove_node.yml,replace_node.yml,node}", "playbooks/store/ceph/{can_leave,left,remove,replaced,stop_osds}.yml",
            "plugins/module_utils/{engines/ceph/host.py,programs/steps/{ceph_host,ceph_purge}.py}"]

  # What needs a kernel or emulated hardware
  - what: storage VMs
    run: [passthrough-smoke]
    paths:
      - roles/storage_vm
      - playbooks/{storage_vm,steps/storage.yml,rolling/*storage_vm.yml}
      - plugins/*/*/storage_vm*.py
      - plugins/module_utils/programs/agent/storage_vm.py
  - what: PCI devices and emulated nodes
    run: [test-pci]
    paths:
      - plugins/{*/pci*,*/planning/pci.py}
      - plugins/module_utils/engines/node/{iommu,pci,pci_boot,pci_device,pci_sysfs,pci_use}.py
      - tests/integration/targets/pci_device
      - lab/{boot_disk,qemu,qmp}.py
  - what: LVM and watchdogs
    run: [test-kernel]
    paths: ["plugins/module_utils/{engines/disk/lvm*,engines/osd/{db,volumes}.py}", "roles/ha/{tasks/watchdog.yml,templates/sbd.j2}"]

  # Networks
  - what: FRR
    run: [test-evpn, "test-networks:connections"]
    paths: ["roles/network/{handlers,templates,tasks/frr.yml}", "plugins/*/*/bgp.py", "plugins/module_utils/engines/network/evpn.py"]
  - what: the networks that servers bring
    run: [test-brought]
    paths: ["plugins/module_utils/engines/network/{carry,former,handover,hooks,ifupdown,keepalived,takeover}.py", plugins/plugin_utils/runs/ansible_settings.py]
  - {what: changes of a running network, run: ["test-field:network"], paths: ["playbooks/{rolling,steps}/network.yml"]}
  - what: the firewall
    run: ["test-access:firewall"]
    paths:
      - plugins/*/*/{firewall,ports,reserved}.py
      - plugins/module_utils/{engines/network/{firewall,firewall_rules,reserved}.py,programs/steps/firewall.py}
      - plugins/module_utils/verbs/migrate/ports.py
      - plugins/*/firewall.py
      - roles/network/*/{*firewall,keeper,cairn-protection}.*
  - what: rules that stay loaded
    run: ["test-networks:rules"]
    paths:
      - plugins/module_utils/{engines/network/protection.py,programs/agent/protection.py}
      - plugins/module_utils/programs/agent/ruleset.py
      - roles/libvirt/*/*protection*
  - what: bridges, bonds and VLANs
    run: [test-vlans]
    paths:
      - roles/network
      - plugins/{*/bridge*,*/cluster/networks.py}
      - plugins/module_utils/engines/network
      - plugins/*/*/trunks.py
      - plugins/module_utils/engines/libvirt/vlans.py
      - tests/integration/targets/bond
  - what: pools of addresses
    run: ["test-networks:pools"]
    paths: ["plugins/plugin_utils/guest_networks/pool*", plugins/lookup/pool_address.py, roles/vm/tasks/addresses.yml]
  - what: isolated networks
    run: ["test-networks:connections"]
    paths:
      - roles/{dns,ovn,vm/tasks/networks.yml}
      - playbooks/trace.yml
      - plugins/{*/{guest_networks,ovn*,trace.py},*/read/way.py,*/reports/guest_networks.py,vars}
      - plugins/module_utils/engines/ovn
      - lab/switch.py
      - tests/lab/harness/files/stand_in.py

  # Data
  - what: moves to another cluster
    run: [test-relocation]
    paths:
      - playbooks/{vm/{send,receive,move_to_cluster},steps/ticket}.yml
      - manager/cairn/server/moves
      - plugins/{*/cluster_move.py,*/verbs/{courier,relocation}.py,*/vm/relocation.py}
      - plugins/module_utils/{cluster/operations/custody.py,programs/steps/{vm_receive,vm_send}.py,verbs/move_to_cluster}
  - what: the second cluster
    run: [test-mirror]
    paths:
      - roles/mirror
      - playbooks/vm/{mirror,demote.yml,promote.yml,resync.yml}
      - plugins/*/*mirror*
      - plugins/module_utils/{cluster/sites,programs/steps/mirrored_vm.py,verbs/second_cluster}
      - plugins/plugin_utils/vm/mirror.py
  - what: restores
    run: ["test-backup:restore"]
    paths:
      - playbooks/{vm,steps}/restore*
      - plugins/*/{recovery.py,restore*}
      - plugins/module_utils/{engines/pools/ceph/filling.py,engines/pools/filling.py,programs/steps/restored_vm.py,verbs/restore}
      - roles/backup/files/cairn-restore*
  - what: backups
    run: ["test-backup:backup"]
    paths:
      - roles/backup
      - playbooks/vm/backup.yml
      - "{playbooks/vm/delete_backups.yml,plugins/module_utils/verbs/former_backups.py}"
      - tests/lab/harness/repository.py
      - plugins/{*/*/backups.py,*/vm/backup.py,*/vm_backup.py}
      - plugins/module_utils/{cluster/health/backups.py,programs/agent/cairn_backup.py,verbs/backup}
      - plugins/module_utils/{engines/pools/ceph/{changes,configuration}.py,engines/pools/{changes,chunks}.py}
  - what: imports from VMware
    run: [test-vmware]
    paths:
      - playbooks/vm/{*_vmware.yml,foreign/read_vmware.yml}
      - plugins/{*/verbs/vmware.py,*/vsphere*}
      - plugins/module_utils/{engines/image/vmx.py,engines/vsphere,programs/steps/vsphere_import.py,verbs/imports/{virtio,vsphere}.py}
  - what: imports from XCP-ng
    run: ["test-disks:xen"]
    paths:
      - plugins/module_utils/{engines/image/{xapi_values,xapi_vm,xva,xva_machine}.py,programs/steps/xapi_vm.py,verbs/imports/xva.py}
      - playbooks/vm/foreign/*_pool.yml
  - what: the hardware of new VMs
    run: ["test-disks:hardware"]
    paths:
      - plugins/*/*/{hardware,secure_boot}.py
      - plugins/module_utils/{cluster/volumes/secure_boot.py,engines/libvirt/hardware.py,programs/steps/secure_boot_certificates.py}
  - what: guests without cloud-init
    run: ["test-disks:guests"]
    paths: ["plugins/{*/vm/foreign*,*/vm_rename.py}", "plugins/module_utils/programs/agent/{bound_tpm,tpm}.py", playbooks/vm/rename.yml]
  - what: snapshots, clones, imports and exports
    run: ["test-disks:disks"]
    paths:
      - playbooks/vm/{clone.yml,export.yml,flatten.yml,foreign,import.yml,make_image.yml,rollback.yml,*snapshot*}
      - plugins/module_utils/{cluster/volumes/{assignment,creation,disposal,images,seeds}.py,engines/{image,pools}}
      - plugins/module_utils/verbs/{export.py,identities.py,imports,move_disk,snapshot,snapshots.py}
      - plugins/*/{appliance_info.py,foreign*,import*,vm_clone.py,vm_disk.py,vm_export.py,vm_snapshot*}
      - plugins/module_utils/programs/steps/rbd_import.py
      - tests/lab/harness/pair.py
  - what: the trash
    run: ["test-day:away"]
    paths: ["playbooks/*trash.yml", plugins/module_utils/verbs/trash, "plugins/*/{rbd_trash*,trash_table.yml}", "plugins/module_utils/verbs/volumes.py"]
  - what: an external Ceph
    run: ["test-services:external"]
    paths:
      - roles/ceph/*/external*
      - plugins/module_utils/{engines/ceph/external.py,programs/steps/ceph_external_pool.py}
  - what: storage for others
    run: ["test-services:services"]
    paths:
      - roles/services
      - playbooks/client.yml
      - plugins/*/{ceph_fs.py,ceph_share.py,s3_user.py,services}
      - plugins/module_utils/{cluster/services,programs/agent/start_nfs.py}
      - tests/lab/harness/gateways.py
  - what: OSDs and their disks
    run: ["test-operations:disks"]
    paths:
      - playbooks/{osd,destroy.yml,remove_osd.yml,replace_disk.yml}
      - plugins/{*/ceph_osd*,*/storage/disk*}
      - plugins/module_utils/engines/{disk,osd}
      - roles/ceph/tasks/osd.yml

  # Availability
  - what: migrations
    run: [test-migrations]
    paths:
      - playbooks/{vm,steps}/*migrat*
      - plugins/*/migrat*
      - plugins/module_utils/{cluster/ha/{requests,underway}.py,programs/vms/mover.py,engines/libvirt/arrival.py,verbs/migrate}
      - plugins/{*/verbs/migrations.py,*/vm_migration.py}
      - plugins/module_utils/{cluster/ha/{migration,ownership,scope}.py,programs/command_line}
      - roles/ha/*/{*migrat*,cairn-move.service}
      - plugins/module_utils/engines/libvirt/release.py
      - tests/lab/harness/migrations.py
  - what: faults between dead and alive
    run: [test-partial]
    paths:
      - plugins/module_utils/programs/agent/{causes,daemons,links,lookout,osds,partition,steering}.py
      - roles/ha/*/*lookout*
      - tests/lab/harness/{partial.py,files/hold_thread.py}
  - what: balance and sleeping nodes
    run: ["test-night:night"]
    paths:
      - playbooks/{balance,wake,steps/wake}.yml
      - plugins/{*/balance*,*/ha/schedule.py}
      - plugins/module_utils/{cluster/balance,cluster/ha/{balance,capacity}.py,cluster/pacemaker/sleep.py,programs/schedule,programs/steps/awake_node.py}
      - plugins/module_utils/cluster/capacity
      - roles/ha/*/*schedule*
  - {what: the UPS, run: ["test-field:power"], paths: ["plugins/*/ha/ups.py", "plugins/module_utils/programs/agent/power.py", "roles/ha/*/ups*"]}
  - what: fencing and the guard
    run: [test-outages]
    paths:
      - plugins/module_utils/programs/agent/{elections.py,fence_*,guard.py,membership.py,roster.py,silence.py,unfence.py,vm.py}
      - plugins/module_utils/{cluster/ha/{bell,placer,rules,settling,stored,table}.py,programs/vms}
      - plugins/module_utils/engines/node/{bmc,ipmi,redfish}.py
      - roles/ha/{templates/cairn-guard*,templates/corosync*}
      - tests/lab/harness/{bad_line.py,injection.py,pauses.py,scenarios.py,trial.py,files/monitor.c}
  - what: rooms and witnesses
    run: [test-rooms]
    paths:
      - plugins/{*/ceph_location.py,*/cluster/votes.py,*/ha/domains.py}
      - plugins/module_utils/engines/ceph/crush.py
      - tests/lab/harness/{rooms,files/rbd_records}.py

  # The operator's playbooks
  - what: drains, reboots and updates
    run: ["test-operations:operations"]
    paths:
      - playbooks/{rolling*,cluster_st*,*drain.yml,reboot.yml,steps/next_node.yml,store}
      - plugins/*/{cluster_node*,outdated*}
      - plugins/module_utils/{cluster/ha/drain.py,engines/node/{outdated,updates}.py,programs/agent/maintenance.py}
  - what: keys and certificates
    run: ["test-field:secrets"]
    paths:
      - playbooks/rotate*
      - plugins/*/tls_certificate*
      - plugins/module_utils/{base/certificates.py,engines/libvirt/certificate.py}
      - tests/lab/harness/{certificates,leaks}.py
  - what: reports and the benchmark
    run: ["test-rooms:reports"]
    paths:
      - playbooks/{benchmark,report}.yml
      - plugins/*/{*usage*,benchmark*,reports.py}
      - plugins/module_utils/{programs/steps/benchmark_probe.py,verbs/{benchmark,usage}}
  - what: the self-test
    run: [test-selftest]
    paths:
      - roles/selftest
      - playbooks/selftest.yml
      - plugins/*/selftest*
      - plugins/module_utils/{engines/tiny,programs/selftest,programs/steps/{selftest,selftest_probe,tiny_guest}.py}
      - lab/tiny_image.py
      - tests/lab/harness/selftest.py

  # The manager
  - what: logins, certificates, uploads and alerts
    run: [test-servers]
    paths: ["manager/cairn/server/{people,acme.py,uploads.py}", "plugins/*/{,cluster/}*receivers.*", "roles/monitoring/*/{alertmanager*,mail.tmpl}"]
  - {what: the syslog server, run: [test-servers], paths: ["roles/base/*/{*syslog*,journal.yml}", manager/cairn/server/audit]}
  - {what: Grafana, run: ["test-manager:grafana"], paths: ["roles/monitoring/*/grafana*", "manager/cairn/server/{monitoring,web/pages}/grafana.py"]}
  - {what: the console, run: [console], paths: ["manager/cairn/server/{web,forward,peers}"]}
  - {what: the API, run: [test-api], paths: ["manager/cairn/{server/api,server/access,models}"]}
  - {what: the wanted state, run: [test-wide], paths: [plugins/module_utils/engines/manager.py]}
  - {what: the command line, run: ["test-manager:manager"], paths: ["manager/cairn/{cli,client.py}"]}
  - what: the manager
    run: [test-day]
    paths:
      - manager/{pyproject.toml,cairn/*.py}
      - manager/cairn/server/{*.py,backups,changes,cluster,guests,inventory,monitoring,runs}
      - roles/{manager,monitoring}
      - playbooks/{steps/manager.yml,steps/inventory.yml,steps/publish.yml,vars/verbs.yml}
      - plugins/{*/cluster/manager.py,*/vm/steps.py}
      - plugins/module_utils/{base/prometheus.py,cluster/operations,programs/agent/{node_metrics,vm_metrics}.py,programs/watch}
      - tests/lab/harness/changes.py

  # What every cluster uses
  - {what: changes by hand, run: [test-edits], paths: [tests/lab/harness/drift.py, "plugins/*/{work,work_info.py}", "playbooks/steps/{role,work}.yml"]}
  - what: the checks of the inventory
    run: ["test-edits:bad_input"]
    paths:
      - roles/preflight
      - plugins/plugin_utils/{cluster/{inventory,nodes},common/{ip,notations,schema,specs},planning/values}.py
      - plugins/plugin_utils/read/{duplicates,inventory_sources,literals,reader,variable_names,vars_files}.py
  - {what: cloud-init, run: [test-evening], paths: ["plugins/*/{cloud_init_seed*,vm/cloud_init.py}", lab/guest_image.py]}
  - what: what every cluster uses
    run: [test-wide]
    paths:
      - roles/{base,cairn,ceph,ha,libvirt,verify,vm}
      - playbooks/{site.yml,status.yml,support.yml,verify.yml,steps,vars,vm/power.yml}
      - plugins/{action,callback,filter,inventory,lookup,modules}
      - plugins/plugin_utils/{actions,capacity,cluster,common,ha,internals,planning,read,reports,runs,storage,support,verbs,vm}
      - plugins/module_utils/{base,cluster/{ha,health,pacemaker,state,vms},engines/{ceph,libvirt,node,store},programs/{agent,steps}}
      - plugins/module_utils/{__init__.py,*/__init__.py,cluster/volumes,verbs/{*.py,support}}
      - tests/integration
  - {what: what every test on a lab uses, run: [test-wide], paths: [lab, "tests/lab/{conftest.py,harness}"]}
