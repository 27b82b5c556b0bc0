---
# Patience for emulated nodes. The test puts this beside the inventory that bootstrap.yml writes.
installer_reboot_timeout: 2400
network_rollback_timeout: 600
ceph_timeout: 900
verify_timeout: 1200
vm_wait: 3600
ha_token_ms: 60000
ha_storage_timeout: 30
ha_watchdog_timeout: 120
ceph_config:
  mon:
    mon_clock_drift_allowed: "5"
    mon_lease: "30"
    mon_election_timeout: "20"
    mon_tick_interval: "10"
    paxos_propose_interval: "1"
    mon_mgr_beacon_grace: "600"
  global: {mon_warn_on_slow_ping_time: "60000", osd_heartbeat_grace: "120"}
