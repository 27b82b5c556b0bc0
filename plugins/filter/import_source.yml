---
DOCUMENTATION:
  name: import_source
  short_description: Find out where a VM to import is
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
