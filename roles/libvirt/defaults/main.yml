---
libvirt_guests: true
libvirt_domain_type: auto
libvirt_reserved_memory: 2GiB
libvirt_cpu_overcommit: 4.0
libvirt_memory_overcommit: 1.0
libvirt_shutdown_timeout: 120
libvirt_trash_days: 0
