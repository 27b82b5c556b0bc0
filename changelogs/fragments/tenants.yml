---
security_fixes:
  - >-
    manager - A tenant could read the settings of any VM, and the names of other VMs in refusals, differences and their own settings. Each address is
    now closed to tenants unless it is listed.
  - manager - A tenant whose new VM had the name of somebody else's removed one saw that VM's history.
  - >-
    manager - The login and the query of a URL, such as that of an image, were shown to viewers and tenants. If such users exist, change these
    passwords and tokens.
  - manager - Revoking a token now also ends the tokens that were created with it.
  - manager - An operator could stop, pause or power off the manager and storage VMs. That now needs the role ``change``.
bugfixes:
  - manager - A tenant can remove a VM, also with its disks, and can apply again or revert a removal or a new VM whose run has failed.
  - manager - Other people's changes and runs no longer push a tenant's own out of the history.
  - manager - LDAP groups with ``memberUid`` count for names with capitals.
  - monitoring - The run fails if Grafana can't query Prometheus.
breaking_changes:
  - >-
    preflight - A VM can't have the address of a BMC, or any address of a node. A new VM gets that of the nodes' name server only if its interface
    lists it in ``dns``; for an existing VM, that is a warning.
