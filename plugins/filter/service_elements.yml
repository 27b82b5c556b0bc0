DOCUMENTATION:
  name: service_elements
  short_description: Create Pacemaker's resources for S3 and NFS
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Internal. This filter of our playbooks may change or disappear in any release.
