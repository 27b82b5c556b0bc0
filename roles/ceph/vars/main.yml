---
ceph_monitor_names: "{{ [] if cairn_external else cairn_plan.monitors | map(attribute='name') }}"
ceph_mon_keyring: /var/lib/ceph/mon/ceph-{{ inventory_hostname }}/keyring
ceph_adoption_mark: /etc/ceph/ceph.adoption

# Only for a run with a plan: a playbook that replaces a disk has changed the node since it was asked.
ceph_osds_unchanged: >-
  {{ _ceph_osd_device is not defined and cairn_plan is defined and not lookup('cairn.hci.checked', 'ceph_osd_class') and cairn_node.ceph.osds_run
     and cairn_plan.nodes[inventory_hostname].osds | default([{'plan': 'unknown'}]) | rejectattr('plan', 'equalto', 'keep') | length == 0 }}

ceph_rbd_caps: "{{ cairn_plan.ceph.rbd_pools | map('regex_replace', '^', 'profile rbd pool=') | join(', ') }}"

# A manager loads every module that it finds, enabled or not, which takes half a minute on a slow node. So skip those for CephFS,
# external services and tests, and restful, which does not load on Debian 13 and would be reported as crashed.
ceph_mgr_disabled_modules: >-
  influx localpool mirroring nfs osd_perf_query restful selftest snap_schedule stats telegraf test_orchestrator zabbix
# Timeouts in seconds that let the storage recover quickly after a node is lost. The monitors must elect a leader before they can
# mark its OSDs down, clients and OSDs must switch to another monitor, and reads must wait until a lost OSD can't answer any more
# (a fifth of osd_heartbeat_grace instead of four fifths).
# A lease is renewed after 0.6 of its duration; the rest allows for clocks that differ. After twice the lease without an answer,
# for example from a disk that hangs for 2 s, the monitors hold an election. cairn-guard triggers one as soon as a node is lost.
# A monitor that returns can't connect to one with a lower address while that waits for its own next attempt, by default up to 15 s.
# If it reaches the others sooner, they elect again and again until then.
# An OSD ends for good when it is marked down five times in ten minutes, which here each short pause of its node does.
ceph_failover:
  mon: {mon_lease: 2, mon_election_timeout: 1, mon_tick_interval: 1, paxos_propose_interval: 0.1, ms_max_backoff: 0.5}
  osd: {osd_pool_default_read_lease_ratio: 0.2, osd_max_markdown_count: 1000}
  global: {mon_client_ping_interval: 1, mon_client_ping_timeout: 2, mon_client_hunt_interval: 0.5}
# When Ceph copies the data of lost OSDs again. It leaves alone whatever is as large as the subtree limit, so also a whole failure domain.
# There is no check for room, because the OSDs have one that also works between runs: they only take data that leaves them less than 90 %
# full (backfillfull_ratio), so that VMs can still write. Ceph replaces only a quarter of all OSDs by default, but a large node may have more.
ceph_recovery:
  mon_osd_down_out_interval: "{{ lookup('cairn.hci.checked', 'ceph_out_after') }}"
  mon_osd_down_out_subtree_limit: "{{ cairn_plan.ceph.replaces_nodes | ternary('rack', 'host') }}"
  mon_osd_min_in_ratio: 0.5
# Running daemons and clients use the modes for their next connection. Whoever doesn't know them yet accepts both, so their order doesn't matter.
# Protocol 1 can't be encrypted. A daemon stops listening for it when it restarts; only the kernel's client uses it, unless it has ms_mode.
ceph_encryption:
  {ms_cluster_mode: secure, ms_service_mode: secure, ms_client_mode: secure, ms_bind_msgr1: false, rbd_default_map_options: ms_mode=secure}
ceph_connections: "{{ ceph_encryption if cairn_plan.ceph.encrypted else dict(ceph_encryption | product([none])) }}"
ceph_encrypted_mark: /etc/ceph/ceph.encrypted
# The role monitoring passes its answers on, to clients with a certificate. By default, it would answer everybody.
ceph_exporter: {mgr/prometheus/server_addr: 127.0.0.1}
ceph_section_list: >-
  {{ {'global': ceph_connections,
      'mon': {'auth_allow_insecure_global_id_reclaim': false} | combine(ceph_recovery),
      'mgr': {'mgr_disabled_modules': ceph_mgr_disabled_modules} | combine(cairn_monitored | ternary(ceph_exporter, {})),
      'osd': {'osd_memory_target': lookup('cairn.hci.checked', 'ceph_osd_memory')}}
     | combine(ceph_failover if cairn_plan.ha is not none else {}, cairn_plan.ceph.config, lookup('cairn.hci.checked', 'ceph_config'), recursive=true)
     | dict2items(key_name='name', value_name='options') }}

# An OSD or manager that hears no monitor ends after five minutes, and Debian's units give up after three starts.
# That limit stays for crashes. Each leaves a report on the system disk, and an OSD that keeps coming back is never marked out.
ceph_restart_unit: |
  # Written by cairn.hci: start again however long the monitors are away.
  [Unit]
  StartLimitIntervalSec=0

  # But not after three crashes in half an hour.
  [Service]
  ExecStopPost=-+/bin/sh -c 'case $$EXIT_STATUS in ABRT|BUS|FPE|ILL|SEGV) ;; *) exit 0 ;; esac; \
    marks=/run/cairn-crashes/%n; mkdir -p $$marks; touch $$marks/$$INVOCATION_ID; \
    if [ $$(find $$marks -type f -mmin -30 | wc -l) -ge 3 ]; then rm -r $$marks; systemctl --no-block stop %n; fi'
ceph_unit_files:
  - {path: /etc/systemd/system/ceph-mon@.service.d/cairn-restart.conf, content: "{{ ceph_restart_unit }}"}
  - {path: /etc/systemd/system/ceph-mgr@.service.d/cairn-restart.conf, content: "{{ ceph_restart_unit }}"}
  - {path: /etc/systemd/system/ceph-osd@.service.d/cairn-restart.conf, content: "{{ ceph_restart_unit }}"}
  # An encrypted OSD gets its key from the monitors. ceph-volume tries 30 times, and then ends as if it had succeeded. That takes
  # minutes if the disk is missing. Without monitors it takes hours, so this timeout comes first, and systemd begins again.
  - path: /etc/systemd/system/ceph-volume@.service.d/cairn-restart.conf
    content: |
      # Written by cairn.hci: start again however long the monitors are away.
      [Service]
      Environment=CEPH_VOLUME_TIMEOUT=3600
      Restart=on-failure
      RestartSec=10

# The keys on every node with a monitor. Other nodes get the last two.
ceph_node_keys:
  - name: client.admin
    caps: {mon: allow *, osd: allow *, mgr: allow *, mds: allow *}
    file: /etc/ceph/ceph.client.admin.keyring
  - name: client.bootstrap-osd
    caps: {mon: allow profile bootstrap-osd}
    file: /var/lib/ceph/bootstrap-osd/ceph.keyring
    owner: ceph
  - name: client.crash
    caps: {mon: profile crash, mgr: profile crash}
    file: /etc/ceph/ceph.client.crash.keyring
    owner: ceph
ceph_guest_key:
  client.libvirt: {caps: {mon: profile rbd, osd: "{{ ceph_rbd_caps }}", mgr: "{{ ceph_rbd_caps }}"}}
# The keys that go with their entry. An entry for one that the cluster itself needs only sets its caps.
ceph_declared_keys: "{{ lookup('cairn.hci.checked', 'ceph_keys') | select('match', 'client[.](?!libvirt$|cairn-|bootstrap-|served[.])') | sort }}"
ceph_key_list: >-
  {{ ceph_node_keys + ceph_guest_key | combine(lookup('cairn.hci.checked', 'ceph_keys'), recursive=true) | cairn.hci.named
     + cairn_node.ceph.declared_keys | difference(ceph_declared_keys) | sort | cairn.hci.named({'state': 'absent'}) }}
