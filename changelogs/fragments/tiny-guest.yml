---
minor_changes:
  - lab - ``lab.py guest-image`` builds only the images that the inventory names, and has a tiny guest that boots in seconds.
