---
bugfixes:
  - network - A node with netplan no longer waits 45 s at each boot, for which the others could fence it.
