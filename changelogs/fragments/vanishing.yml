---
bugfixes:
  - >-
    ``destroy.yml``, a drain, and the modules ``domain`` and ``node_info`` no longer fail with "Domain not found" if a VM shuts down or migrates just then.
