---
DOCUMENTATION:
  name: removal_problem
  short_description: Say why VMs cannot be removed with their disks
  version_added: 2.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
