---
DOCUMENTATION:
  name: inventory_lines
  short_description: Write hosts and their variables as lines for an inventory
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
