---
bugfixes:
  - ha - The room of a node in Pacemaker no longer changes when its kernel counts a few MiB of memory more or less, as after a reboot.
