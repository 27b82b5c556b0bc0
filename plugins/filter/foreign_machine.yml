---
DOCUMENTATION:
  name: foreign_machine
  short_description: Read the description of a VM on another system
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
