---
bugfixes:
  - On Debian 13, balancing and putting nodes to sleep failed in a tight cluster with "crm_simulate does not report where VMs would run".
