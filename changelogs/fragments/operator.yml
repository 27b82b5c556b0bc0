---
bugfixes:
  - cairn.hci.bridge - a takeover doesn't save the virtual addresses of keepalived as the node's own.
minor_changes:
  - cairn.hci.bridge - a takeover warns about Docker's firewall, and about routing daemons and DHCP servers that name a port.
  - bootstrap.yml proposes SATA and SAS disks in hot-plug bays, which the kernel calls removable.
