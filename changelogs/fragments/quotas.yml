---
minor_changes:
  - >-
    preflight - ``preflight_quotas`` limits the VMs, CPUs, memory and disk space per pool of a tenant or a group. It holds for the console, a push
    and the playbooks. Only growth is refused, never what exists.
  - manager - Forms show what is left of a quota, and so do ``cairn quotas`` and ``GET /api/v1/quotas``.
  - node_info - ``vm_sizes`` and a domain's ``next_size`` have the CPUs and memory with which VMs start next.
