---
minor_changes:
  - manager - ``cairn vm list --sort`` sorts by the same columns as the console's list.
  - manager - An upload whose record is damaged is listed as failed, with the reason, and can be discarded.
