---
DOCUMENTATION:
  name: imported_vm
  short_description: Convert a machine of another system to the variables of a VM
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
