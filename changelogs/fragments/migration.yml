---
major_changes:
  - A live migration that fails leaves its VM running where it was. The run fails and says why; a drain, a balance or a rolling update
    stops there. With ha_drain_restarts, a drain restarts such a VM on another node instead.
  - Live migrations delay no failover, and have no time limit. A service on each node, cairn-migrate, carries them out instead of
    Pacemaker. site.yml installs it without disturbing a VM. While a VM makes a move that Pacemaker has decided itself, crm_mon shows it
    as blocked.
minor_changes:
  - Migrations show their progress in the run, in the console and in status.yml.
  - vm/cancel_migration.yml - Cancels migrations, as do Ctrl-C, the console and cairn vm cancel-migration.
  - ha - A migration raises the guest's pause in steps, up to ha_migration_pause_ms (2 s). It used to allow 10 s after 15 minutes.
  - ha - On Debian 13, a migration uses several connections on links faster than 8 Gbit/s; ha_migration_streams sets their number.
  - libvirt - A migration begins sooner, because QEMU no longer generates Diffie-Hellman parameters for each.
  - settle - It fails if a migration has failed, its timeout starts again while a VM is copied, and the option empty checks that nodes
    have no VMs.
  - migration, cluster_node - The option cancel_on_exit cancels the migrations when the playbook ends. A request that is done needs no
    state=absent.
  - ha_info - It returns the migrations that are under way, and the VMs that are stuck.
bugfixes:
  - With a timeout of 0, a drain, a rolling update, the removal of a node and cluster_stop.yml went on while the VMs were still there.
  - The migration of a large or busy VM could crash its QEMU, when TLS changed its keys after tens of GiB.
  - A migration whose last answer got lost could leave the guest running on both nodes, until Pacemaker stopped it.
  - A VM whose node was lost just after its migration could be started a second time, if it had not written to its disks yet.
  - On nodes that are containers, a migration was now and then refused, because its ports were only reserved after a reboot.
