---
minor_changes:
  - selftest.yml - With ``-e share=report.md``, it also writes a short page with hardware, versions, results and the time of the failover, and without
    names, addresses or secrets.
