DOCUMENTATION:
  name: expiring
  short_description: Which backups and snapshots would expire
  version_added: 2.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
