---
minor_changes:
  - "ha - With ``threshold`` in ``ha_balance``, the cluster balances itself whenever an imbalance has lasted for ``hold_minutes``."
  - "vm - ``vm_balance: false`` keeps balancing away from a VM."
