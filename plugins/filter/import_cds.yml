---
DOCUMENTATION:
  name: import_cds
  short_description: Name the RBD images for the CDs of an imported VM
  version_added: 1.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
