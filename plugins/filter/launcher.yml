---
DOCUMENTATION:
  name: launcher
  short_description: Write a script that starts a program of the library
  version_added: 1.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
