---
base_packages: []
base_ssh_keys: []
base_ntp_servers: []
base_sysctl: {}
base_kernel_options: []
base_reboot: never
