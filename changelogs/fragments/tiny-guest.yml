---
minor_changes:
  - lab - ``lab.py guest-image`` builds only the images that the inventory names, and has a tiny guest that boots in seconds.
bugfixes:
  - On Debian 12, modules read the output of commands in English even if the login sets ``LANGUAGE``.
