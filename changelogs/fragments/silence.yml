---
minor_changes:
  - ha - A node that is silent for up to 8 s keeps its VMs; ``ha_silence_seconds`` sets that time. A node whose BMC says that it
    has no power is fenced at once. The VMs of any other lost node start about 8 s later. Set the variable to 0 to fence at once.
  - ha - So that a pause resets no node, watchdogs get at least 4 s more than ``ha_silence_seconds`` (12 s instead of 5 s, from the
    next reboot on), and remote nodes get 14 s instead of 10 s to answer. With ``ha_silence_seconds`` at 0, both stay as they were.
  - ha - The OSDs of a lost node are marked down at once, also while Pacemaker is busy.
bugfixes:
  - ha - After a power cut, the slowest server is no longer switched off in the middle of its boot.
  - ha - The weights and the protected memory of Corosync, Pacemaker, the guard and Ceph also count against the guests.
  - ha - Pacemaker no longer stops trying to fence a node after ten failed attempts.
