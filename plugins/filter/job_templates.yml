---
DOCUMENTATION:
  name: job_templates
  short_description: Convert the operator's actions to job templates of AWX
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
