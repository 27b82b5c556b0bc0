DOCUMENTATION:
  name: with_user_data
  short_description: Add the user data of the inventory to parts of the plan
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
