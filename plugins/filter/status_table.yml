---
DOCUMENTATION:
  name: status_table
  short_description: Format the state of the cluster as text tables
  version_added: 0.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
