DOCUMENTATION:
  name: password_files
  short_description: Create scripts that print the passwords of BMCs
  version_added: 0.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
