# What hurts. Tested with promtool: tests/unit/roles/monitoring/test_alerts.py.
#
# severity: "error" needs you now, "warning" needs you soon. page: of the handbook.
# The console shows these, too, except those that it sees by itself (manager/cairn/server/cluster/alerts.py).
# The kinds of cairn_problem and the checks of Ceph are those of plugins/module_utils/cluster/health/; the tests compare them.
# follows: node: a consequence of a lost node. Alertmanager doesn't send these, or any other about that node, while it is lost.
groups:
  - name: nodes
    rules:
      - alert: NodeDown
        expr: |
          max by (node) (up{job=~"node|vms|ha"}) == 0
          unless on (node) max by (node) (ha_cluster_pacemaker_nodes{status="standby"}) == 1
        for: 1m
        labels: {severity: error}
        annotations:
          summary: "{{ $labels.node }} does not answer."
          action: Its VMs restart on the other nodes by themselves. Find out by its BMC what happened, and switch it on again.
          page: maintenance/nodes#restart-a-node
      - alert: ExporterDown
        expr: |
          label_replace(up{job=~"node|vms|ha"} == 0, "what", "$1", "job", "(.*)")
            unless on (node) (max by (node) (up{job=~"node|vms|ha"}) == 0 and on (node) ha_cluster_pacemaker_nodes{status="standby"} == 1)
          or time() - node_textfile_mtime_seconds{file=~".*/cairn.prom"} > 7200
          or cairn_metrics_failed == 1
          or label_replace(up{job="guests"} == 0 and on (node) label_replace(cairn_vm_cpus, "node", "$1", "vm", "(.*)"), "what", "node", "", "")
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.node }} is not fully monitored: {{ with $labels.what }}its exporter "{{ . }}" does not answer{{ else }}its
            {{ or $labels.part "disks" }} are no longer checked{{ end }}.
          action: "'systemctl --failed' there shows which service fails. A VM with vm_monitoring needs the package prometheus-node-exporter."
          page: manager/monitoring#when-monitoring-itself-fails
      - alert: MemoryPressure
        expr: rate(node_pressure_memory_waiting_seconds_total[5m]) > 0.2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is short of memory: its processes wait for it {{ $value | humanizePercentage }} of the time."
          action: Find the process that grows, or move a VM away.
          page: setup/storage#memory
      - alert: OutOfMemory
        expr: increase(node_vmstat_oom_kill[15m]) > 0
        labels: {severity: error}
        annotations:
          summary: The kernel of {{ $labels.node }} has killed a process, because there was no memory left.
          action: "'journalctl -k' on the node names it. A killed VM or OSD starts again by itself. Raise libvirt_reserved_memory."
          page: setup/storage#memory
      - alert: FileSystemFull
        expr: node_filesystem_avail_bytes / node_filesystem_size_bytes < 0.1
        for: 10m
        labels: {severity: error}
        annotations:
          summary: "{{ $labels.mountpoint }} of {{ or $labels.vm $labels.node }} has only {{ $value | humanizePercentage }} of its space left."
          action: Delete what isn't needed, such as old journals, or enlarge the disk.
          page: recovery/full
      - alert: ClocksApart
        expr: |
          abs(node_time_seconds - timestamp(node_time_seconds)
              - on () group_left () quantile(0.5, node_time_seconds - timestamp(node_time_seconds))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The clock of {{ $labels.node }} is {{ $value | humanizeDuration }} off.
          action: "'chronyc sources' on the node shows whether it reaches a time server. Ceph's monitors need equal clocks."
          page: manager/monitoring#alerts
      - alert: LinkDown
        # Bridges and VLANs, which are named by their creator (3), only repeat the state of their ports, or have none. A bond (flag 0x400)
        # can be down although its ports are up.
        expr: |
          node_network_carrier == 0
          unless on (node, device) (node_network_name_assign_type == 3 unless on (node, device) node_network_flags % 2048 >= 1024)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.device }} of {{ $labels.node }} has no link."
          action: Check the cable and the port of the switch.
          page: setup/networks#bonds
      - alert: LinkErrors
        expr: increase(node_network_receive_errs_total[1h]) + increase(node_network_transmit_errs_total[1h]) > 100
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.device }} of {{ $labels.node }} had {{ $value | humanize }} damaged packets in the last hour."
          action: Replace the cable or the transceiver.
          page: setup/networks#bonds
      - alert: CertificateEnds
        expr: min by (node) (cairn_certificate_end_seconds - time()) < 60 * 86400
        labels: {severity: warning}
        annotations:
          summary: A certificate of {{ $labels.node }} ends in {{ $value | humanizeDuration }}.
          action: Run site.yml, which renews the cluster's certificates, or replace your own.
          page: maintenance/secrets#certificates
      - alert: UpdatesWait
        expr: count(min_over_time(cairn_updates[2w]) > 0 and cairn_updates offset 2w) > 0
        labels: {severity: warning}
        annotations:
          summary: Updates have been waiting on {{ $value }} nodes for two weeks.
          action: Run rolling_update.yml, which takes one node at a time.
          page: maintenance/rolling

  - name: storage
    rules:
      - alert: DiskFails
        expr: cairn_disk_failing == 1
        labels: {severity: error}
        annotations:
          summary: "{{ $labels.device }} of {{ $labels.node }} says that it is failing ({{ $labels.model }}, serial number {{ $labels.serial }})."
          action: Replace it with replace_disk.yml before it does.
          page: maintenance/replace-disk#replace-a-disk
      - alert: DiskSilent
        expr: cairn_disk_silent == 1
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.device }} of {{ $labels.node }} does not answer when it is asked for its health."
          action: "'journalctl -k' on the node says why. Check its cable and controller, or replace it with replace_disk.yml."
          page: maintenance/replace-disk#replace-a-disk
      - alert: DiskErrors
        expr: delta(cairn_disk_errors[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.device }} of {{ $labels.node }} has new bad sectors or uncorrected errors
            ({{ $labels.model }}, serial number {{ $labels.serial }}).
          action: Have a spare disk ready. If it happens again, replace this one with replace_disk.yml.
          page: maintenance/replace-disk#replace-a-disk
      - alert: DiskWornOut
        expr: cairn_disk_wear >= 0.9
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.device }} of {{ $labels.node }} has used {{ $value | humanizePercentage }} of its rated life ({{ $labels.model }})."
          action: Order a new one, and replace it with replace_disk.yml.
          page: maintenance/replace-disk#replace-a-disk
      - alert: RaidDegraded
        expr: node_md_disks_required - on (node, device) node_md_disks{state="active"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The RAID array {{ $labels.device }} of {{ $labels.node }} has lost a disk.
          action: "'cat /proc/mdstat' shows which one. Replace it, and add the new one with 'mdadm --add'."
          page: manager/monitoring#alerts
      - alert: OsdDown
        expr: |
          label_replace((ceph_osd_up == 0) * on (ceph_daemon) group_left (hostname) ceph_osd_metadata, "node", "$1", "hostname", "(.*)")
          unless on (node) max by (node) (ha_cluster_pacemaker_nodes{status="standby"}) == 1
        for: 5m
        labels: {severity: error}
        annotations:
          summary: "{{ $labels.ceph_daemon }} on {{ $labels.node }} is down. Its data has one copy less."
          action: "'systemctl status ceph-osd@NUMBER' and 'journalctl -k' on the node say why. If its disk is dead, replace it."
          page: setup/storage#when-a-disk-or-node-stays-lost
      - alert: StorageFills
        expr: |
          (0.85 * ceph_cluster_total_bytes - ceph_cluster_total_used_raw_bytes) / deriv(ceph_cluster_total_used_raw_bytes[1w]) / 86400 > 0 < 30
          and ceph_cluster_total_bytes offset 2d
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: At this week's pace, the storage will be full in {{ $value | printf "%.0f" }} days.
          action: Add disks, or delete what isn't needed. Writes stop at 95 %.
          page: recovery/full#ceph
      - alert: StorageFull
        expr: ceph_cluster_total_used_raw_bytes / ceph_cluster_total_bytes > 0.8
        for: 5m
        labels: {severity: error}
        annotations:
          summary: The storage is {{ $value | humanizePercentage }} full.
          action: Add disks, or delete what isn't needed. Writes stop at 95 %.
          page: recovery/full#ceph
      - alert: StorageError
        expr: ceph_health_detail{severity="HEALTH_ERR"} == 1
        for: 1m
        labels: {severity: error}
        annotations:
          summary: "Ceph reports an error: {{ $labels.name }}."
          action: "'ceph health detail' on a monitor says what is wrong."
          page: recovery/symptoms
      # Without what is past, or follows from a drained node or from an OSD that is down. A sleeping node has no part of Ceph, and hides nothing.
      - alert: StorageWarning
        expr: |
          ceph_health_detail{severity="HEALTH_WARN", name!~"OSD(_.*)?_DOWN|PG_DEGRADED",
            name!~"RECENT_(MGR_MODULE_)?CRASH|OSD_SLOW_PING_TIME_(BACK|FRONT)|PG_NOT_(DEEP_)?SCRUBBED",
            name!~"BLUESTORE_SLOW_OP_ALERT|(BLOCK|DB|WAL)_DEVICE_STALLED_READ_ALERT"} == 1
          unless on () (ha_cluster_pacemaker_nodes{status="standby"} == 1 and on () ceph_health_detail{name=~"OSD_FLAGS|MON_DOWN"} == 1)
        for: 1h
        labels: {severity: warning, follows: node}
        annotations:
          summary: "Ceph has been reporting a warning for an hour: {{ $labels.name }}."
          action: "'ceph health detail' on a monitor says what is wrong."
          page: recovery/symptoms
      - alert: StorageSilent
        expr: absent(ceph_health_status) and on () count(up{job="ceph"}) > 0
        for: 5m
        labels: {severity: error}
        annotations:
          summary: Ceph does not answer.
          action: "VMs can't write while most monitors are away. Start those nodes, or 'systemctl restart ceph-mon.target ceph-mgr.target' there."
          page: recovery/power-cut#if-it-doesnt-come-back

  - name: availability
    rules:
      # To Pacemaker's exporter, a dead BMC looks started. Only the manager reports that.
      - alert: FenceDeviceFails
        expr: |
          count by (resource) (ha_cluster_pacemaker_resources{agent=~"stonith:.*"})
          unless on (resource) ha_cluster_pacemaker_resources{role="started", status="active"} == 1
          or count by (resource) (label_replace(cairn_problem{kind="bmc"}, "resource", "fence-bmc-$1", "about", "(.*)"))
        for: 5m
        labels: {severity: error, follows: node}
        annotations:
          summary: The fence device {{ $labels.resource }} does not work.
          action: Check the BMC's address and password, then run 'crm_resource --cleanup'. Until it works, the VMs of that node may stay off if it is lost.
          page: setup/fencing#test-it
      # The manager's own sentences. Those that exporters report have rules above, which work without the manager.
      - alert: VmDown
        expr: cairn_problem{kind=~"off|paused|left_paused|stands_still|disk_lost"}
        for: 5m
        labels: {severity: error, follows: node}
        annotations:
          summary: "{{ $labels.text }}"
          action: "'crm_mon -1r' on a node says why."
          page: "{{ $labels.page }}"
      - alert: ReserveLost
        expr: max(cairn_problem{kind="reserve"})
        for: 15m
        labels: {severity: warning, follows: node}
        annotations:
          summary: If a node were lost now, not all VMs could start on the others.
          action: Stop or shrink VMs, or add memory or a node. The console shows which VMs would stay off.
          page: vms/placement
      - alert: ClusterProblem
        expr: >-
          cairn_problem{kind!~"off|paused|left_paused|stands_still|disk_lost",
          kind!~"reserve|lost|silent|osd|bmc|ceph|ceph[.].*|backup|test|repository|upkeep|cluster|mirror|selftest"}
        for: 5m
        labels: {severity: "{{ $labels.level }}", follows: node}
        annotations:
          summary: "{{ $labels.text }}"
          action: The console shows more.
          page: "{{ $labels.page }}"

  # Each node reports all backups, and may not know yet that one has succeeded.
  - name: backups
    rules:
      - alert: BackupFails
        expr: |
          min by (vm) (cairn_backup_failed{vm!~"/(repository|mirror)"}) == 1
          or max by (vm) (cairn_backup_due_seconds{vm!~"/(repository|mirror)"}) < time()
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            There is no new backup of {{ if eq $labels.vm "/cluster" }}the cluster's configuration{{ else }}{{ $labels.vm }}{{ end }}: the last one
            failed, or is late.
          action: The console says why. Backups are retried automatically, so look at the repository first.
          page: recovery/backup-alerts#a-backup-fails-or-is-late
      - alert: BackupDoesNotStart
        expr: min by (vm) (cairn_backup_test_failed) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The backup of {{ $labels.vm }} did not start when it was tested, or was not tested in time.
          action: Restore it to a new VM and look at its console.
          page: recovery/backup-alerts#a-backup-does-not-start
      - alert: RepositoryFails
        expr: min by (vm) (cairn_backup_damaged) == 1
        for: 30m
        labels: {severity: error}
        annotations:
          summary: The backups' repository is damaged.
          action: Restores may fail. Find out whether its storage loses data, and repair it with restic.
          page: recovery/backup-alerts#the-repository-fails-its-check
      - alert: RepositoryUnchecked
        expr: |
          (min by (vm) (cairn_backup_failed{vm="/repository"}) == 1 or max by (vm) (cairn_backup_due_seconds{vm="/repository"}) < time())
          unless min by (vm) (cairn_backup_damaged) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The backups' repository was not checked or pruned in time.
          action: No damage is known, but old backups don't expire. The console says why.
          page: recovery/backup-alerts#the-check-is-late
      - alert: MirrorOld
        expr: |
          min by (vm) (cairn_backup_failed{vm="/mirror"}) == 1 or max by (vm) (cairn_backup_due_seconds{vm="/mirror"}) < time()
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The second cluster's copy of the VMs is too old.
          action: Check the connection between the clusters, and rbd-mirror on the other one.
          page: recovery/backup-alerts#the-second-clusters-copy-is-old

  - name: manager
    rules:
      - alert: InventoryDiffers
        expr: cairn_inventory_differs > 0
        labels: {severity: warning}
        annotations:
          summary: "The cluster is not as the inventory says: site.yml would change {{ $value }} things."
          action: Look at the nightly check in the console's history. Then change the inventory, or run site.yml.
          page: recovery/by-hand
      - alert: CheckFails
        # The check waits for nodes that are switched off on purpose, which may sleep for a weekend.
        expr: |
          cairn_run_failed == 1 or time() - cairn_check_seconds > 7 * 86400
          or time() - cairn_check_seconds > 2 * 86400 unless on () max_over_time(ha_cluster_pacemaker_nodes{status="standby"}[1h]) == 1
        labels: {severity: warning}
        annotations:
          summary: The nightly check of the cluster fails.
          action: The console's history shows its output.
          page: manager/monitoring#the-nightly-check
      - alert: ManagerDown
        expr: up{job="cairn"} == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The manager's console does not answer.
          action: "'journalctl -u cairn-manager' on the manager says why. The cluster doesn't need it."
          page: manager/monitoring#when-monitoring-itself-fails
      - alert: AlertsNotSent
        expr: sum by (integration) (increase(alertmanager_notifications_failed_total{receiver_name!~"test:.*"}[15m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Alerts could not be sent by {{ $labels.integration }}.
          action: "'journalctl -u prometheus-alertmanager' on the manager says why."
          page: manager/monitoring#when-monitoring-itself-fails
