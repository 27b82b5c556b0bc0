DOCUMENTATION:
  name: vm_effects
  short_description: What a run would do to guests
  version_added: 2.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
