---
DOCUMENTATION:
  name: balance_table
  short_description: Format a plan for balancing as text tables
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
