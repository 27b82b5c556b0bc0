---
backup_environment: {}
backup_append_only: false
backup_window: 22:00-06:00
backup_rate: 100MiB
backup_check_days: 30
