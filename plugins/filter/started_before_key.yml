---
DOCUMENTATION:
  name: started_before_key
  short_description: List the virtual machines that have an old key of their disks
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
