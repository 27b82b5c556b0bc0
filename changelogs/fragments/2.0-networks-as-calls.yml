---
minor_changes:
  - >-
    manager - Isolated networks, routers, balancers, security groups and the VMs that use them are changed without a run of ``site.yml``, and so
    are VMs with Secure Boot or PCI devices.
