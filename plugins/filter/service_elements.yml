DOCUMENTATION:
  name: service_elements
  short_description: Create Pacemaker's resources for S3 and NFS
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Converts the plan of the services into elements for M(cairn.hci.cib).
  positional: files
  options:
    _input:
      description: The section C(services) of the fact C(cairn_plan).
      type: dict
      required: true
    files:
      description: The files of each gateway, as options of M(cairn.hci.config_file). It is restarted when their C(content) changes.
      type: dict
      required: true

EXAMPLES: |
  - name: Run the gateways
    cairn.hci.cib:
      elements: "{{ cairn_plan.services | cairn.hci.service_elements(files) }}"

RETURN:
  _value:
    description: Elements for M(cairn.hci.cib).
    type: list
    elements: dict
