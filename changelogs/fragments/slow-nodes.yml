---
bugfixes:
  - ha - A run waits for a start that is still under way on a slow node, and no longer reports that no node can take the VM.
  - On a busy node, a module or job could abort in librbd when it closed an image that it had just opened.
  - selftest - A step that crashes in a library is reported with that library's message.
