---
bugfixes:
  - ha - On a kernel that doesn't show a watchdog's timeout in sysfs, the second run no longer takes the watchdog out of the fencing.
