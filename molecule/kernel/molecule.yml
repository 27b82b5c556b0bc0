---
# Tests that need a separate kernel on each node: logical volumes, AppArmor, watchdogs.
platforms: []
