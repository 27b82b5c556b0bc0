---
bugfixes:
  - After the reboot of a remote node, ``reboot.yml`` and the rolling playbooks no longer wait in vain for Pacemaker to connect to it.
  - A migration no longer makes all remote nodes read the whole CIB, which slowed it down and could make a drain give up.
