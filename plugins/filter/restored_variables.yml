---
DOCUMENTATION:
  name: restored_variables
  short_description: Choose the variables of a VM that is restored from a backup
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
