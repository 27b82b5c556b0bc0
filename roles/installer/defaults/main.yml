---
installer_disks: []
installer_wipe: []
installer_reboot_timeout: 1200
