---
# "make demo LAB_DRIVER=uml" copies this into the inventory, and "make clean" removes it. In User Mode Linux, a daemon that asks
# several times a second takes a good part of its node's processor, and answers can take seconds.
ha_token_ms: 20000
ha_storage_timeout: 15
ha_start_timeout: 300
ceph_timeout: 600
verify_timeout: 600
vm_wait: 1800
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
    # Ceph's defaults. With ours, clients of a busy monitor would keep it busy by reconnecting.
    mon_client_ping_interval: "10"
    mon_client_ping_timeout: "30"
    mon_client_hunt_interval: "3"
