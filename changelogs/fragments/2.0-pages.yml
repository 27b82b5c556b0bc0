---
minor_changes:
  - >-
    manager - Setup in the console's menu has pages for backups with the last result of each VM, for the receivers of alerts, for pools and for quotas.
    The search finds them, and a tenant sees their own quota.
  - manager - New secrets of the nodes and of receivers are written encrypted if the manager has ``manager_vault_password``.
bugfixes:
  - manager - A tenant with a quota can be removed; the quota goes in the same commit.
  - >-
    manager - The first sentence of the console, the page of all clusters and the health in ``cairn status`` and in the metric ``cairn_health``
    count a problem until it is over, also if somebody has acknowledged it. An acknowledgement can be taken back, and a problem links to its node or VM.
  - manager - A task that waits, runs or has failed is titled "to be moved" or "being moved", and only one that is done "moved".
  - manager - The form for a migration doesn't offer the node that the VM is on. An undone removal is titled "brought back".
  - >-
    A new VM is refused if its name differs from another host's only in case, or has more than 63 characters before or after a dot, or if it has less
    than 32 MiB of memory. One that exists gets a warning.
  - manager - An isolated network can't be given the addresses of a bridge or an overlay.
  - >-
    manager - The page of a VM has its console and settings at the top on a laptop's screen, and gives way when the VM is renamed or removed.
    Ticks in the list of VMs outlast the filter, and a new login leads back to the page.
