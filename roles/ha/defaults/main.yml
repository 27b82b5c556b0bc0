---
ha_enabled: true
ha_fencing: true
ha_watchdog: auto
ha_watchdog_timeout: 5
ha_storage_fencing: alone
ha_silence_seconds: 8
ha_token_ms: 1000
ha_storage_timeout: 1
ha_remote_timeout: 10
ha_members_max: 16
ha_spare: true
ha_survive: node
ha_witness: false
ha_migration_network: storage
ha_migrations: 2
ha_ups_seconds: 300
