---
DOCUMENTATION:
  name: usage_table
  short_description: Format a report of usage as text tables
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns the usage of each group and of the largest VMs, and what will be full when.
  options:
    _input:
      description: The dictionary C(usage) that M(cairn.hci.usage_report) returns.
      type: dict
      required: true

EXAMPLES: |
  - name: Show the report
    ansible.builtin.debug:
      msg: "{{ reported.usage | cairn.hci.usage_table }}"

RETURN:
  _value:
    description: The lines of the text.
    type: list
    elements: str
