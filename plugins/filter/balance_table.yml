---
DOCUMENTATION:
  name: balance_table
  short_description: Format a plan for balancing as text tables
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns the migrations, and the usage of each node before and after them.
  options:
    _input:
      description: The dictionary C(balance) that M(cairn.hci.balance_info) returns.
      type: dict
      required: true

EXAMPLES: |
  - name: Show the plan
    ansible.builtin.debug:
      msg: "{{ planned.balance | cairn.hci.balance_table }}"

RETURN:
  _value:
    description: The lines of the text.
    type: list
    elements: str
