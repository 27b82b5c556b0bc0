---
bugfixes:
  - A node with a watchdog stayed out of the cluster if its network took more than 90 seconds to come up after a boot.
  - A slow node had only a minute to report its state, whatever ``ansible_ssh_timeout`` said.
