DOCUMENTATION:
  name: shutdown_timeout
  short_description: Tell how long virtual machines may take to shut down
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
