DOCUMENTATION:
  name: vm_steps
  short_description: The calls of one stage of the role vm
  version_added: 1.2.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
