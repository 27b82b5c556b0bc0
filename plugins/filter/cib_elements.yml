DOCUMENTATION:
  name: cib_elements
  short_description: Create the cluster-wide elements of Pacemaker's configuration
  version_added: 0.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Converts the high-availability plan into elements for M(cairn.hci.cib).
  options:
    _input:
      description: The section C(ha) of the fact C(cairn_plan).
      type: dict
      required: true

EXAMPLES: |
  - name: Configure the cluster
    cairn.hci.cib:
      elements: "{{ cairn_plan.ha | cairn.hci.cib_elements }}"

RETURN:
  _value:
    description: Elements for M(cairn.hci.cib).
    type: list
    elements: dict
