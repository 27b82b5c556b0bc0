---
security_fixes:
  - >-
    On Debian's Ceph, the holder of any Ceph key can become the administrator (CVE-2025-30156). Give the keys of ``services_clients`` only to
    machines that you trust like a node; ``docs/handbook/security.md`` has the details. This release doesn't fix Ceph.
  - "``support.yml`` also hides Ceph's keys of the type ``aes256k``."
minor_changes:
  - "``outdated_info`` returns Ceph's major release before and after an update, with ``ceph: true``."
bugfixes:
  - AWX lists ``site.yml`` again, so ``awx.yml`` can create its template, the schedule, the workflow and the teams.
  - "``awx.yml`` updates AWX's project first. AWX refused the templates of playbooks that were newer than its last update."
  - >-
    ``rolling_update.yml`` refuses to change Ceph's major release, before it changes the first node. ``upgrade.yml`` refuses a source that
    would install another Ceph than Debian's.
  - The health errors about old keys that a Ceph with the fix for CVE-2025-30156 reports (``AUTH_INSECURE_*``) no longer stop playbooks halfway.
