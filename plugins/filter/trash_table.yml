---
DOCUMENTATION:
  name: trash_table
  short_description: Format the trash and detached images as a text table
  version_added: 1.2.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
