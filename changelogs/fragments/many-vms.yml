---
minor_changes:
  - vm - Many highly available VMs are handed to Pacemaker, and started, in waves, with a pause for its daemons after each.
  - >-
    vm - Each VM's resource has a copy of the template ``cairn-vm`` instead of a reference, which Pacemaker reads faster. The next run of
    ``site.yml`` changes all resources without restarting a VM. A new ``ha_start_timeout`` now also needs the role ``vm``.
  - Prometheus no longer asks remote nodes about Pacemaker. Each of them fetched the whole CIB from a member for that.
