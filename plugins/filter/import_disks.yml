---
DOCUMENTATION:
  name: import_disks
  short_description: Assign the disks of a machine to RBD images
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
