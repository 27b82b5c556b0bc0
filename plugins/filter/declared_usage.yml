---
DOCUMENTATION:
  name: declared_usage
  short_description: Collect the sizes of VMs and nodes for a report
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns the VMs of the inventory with their groups, and the room that each node has for them.
  positional: groups
  options:
    _input:
      description: The variables of all hosts, after M(cairn.hci.node_info) has run on the nodes.
      type: dict
      required: true
    groups:
      description: The groups of the inventory.
      type: dict
      required: true

EXAMPLES: |
  - name: Report the usage
    cairn.hci.usage_report:
      declared: "{{ hostvars | cairn.hci.declared_usage(groups) }}"

RETURN:
  _value:
    description: The option C(declared) of M(cairn.hci.usage_report).
    type: dict
