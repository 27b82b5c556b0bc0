---
DOCUMENTATION:
  name: import_files
  short_description: List the files of a machine
  version_added: 1.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
