---
major_changes:
  - bootstrap.yml - Makes a cluster with a console from the addresses of its servers, and writes its inventory. It also restores a lost manager.
minor_changes:
  - installer - ``make installer`` builds a Debian that runs from memory, and ``site.yml`` copies it to ``installer_disks``.
  - manager - With ``manager_pxe``, it serves the installer. A server that has booted it is added as a node, or replaces one, in the console.
  - base - ``base_ssh_keys`` may log in as root.
  - bmc_user - Manages a user in a server's own BMC.
  - ha - ``ha_bmc.privilege`` is the level at which the nodes log in to a BMC.
  - manager - Each node keeps a copy of the inventory's repository, and a new manager continues its history.
  - manager - Until there are ``manager_users``, the SSH keys of whoever runs ``site.yml`` may clone and push the inventory.
breaking_changes:
  - ha - ``softdog`` doesn't count as a watchdog, because it hangs with the kernel. ``ha_watchdog`` must name another device, or ``auto``.
bugfixes:
  - site.yml - It no longer ends without a word if the manager or a node doesn't answer. So it can create a manager in a VM.
  - destroy.yml - A manager in a VM refuses to destroy its own cluster.
