---
bugfixes:
  - remove_node.yml - It no longer starts a VM that somebody has shut down.
