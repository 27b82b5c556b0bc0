---
DOCUMENTATION:
  name: unanswered
  short_description: Explain why nodes did not answer
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
