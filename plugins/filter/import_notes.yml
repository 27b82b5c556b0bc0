---
DOCUMENTATION:
  name: import_notes
  short_description: Name what an import does not carry over
  version_added: 1.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
