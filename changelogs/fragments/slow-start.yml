---
bugfixes:
  - ha - A run waits for a start that is still under way on a slow node, and no longer reports that no node can take the VM.
