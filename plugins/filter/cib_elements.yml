DOCUMENTATION:
  name: cib_elements
  short_description: Create the cluster-wide elements of Pacemaker's configuration
  version_added: 0.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
