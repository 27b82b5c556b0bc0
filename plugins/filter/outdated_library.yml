---
DOCUMENTATION:
  name: outdated_library
  short_description: Tell whether a node needs the library
  version_added: 1.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
