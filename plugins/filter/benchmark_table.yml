---
DOCUMENTATION:
  name: benchmark_table
  short_description: Format a benchmark as text tables
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns the figures of each path, disk and pool beside its earlier ones.
  options:
    _input:
      description: The dictionary C(benchmark) that M(cairn.hci.benchmark) returns.
      type: dict
      required: true

EXAMPLES: |
  - name: Show the figures
    ansible.builtin.debug:
      msg: "{{ measured.benchmark | cairn.hci.benchmark_table }}"

RETURN:
  _value:
    description: The lines of the text.
    type: list
    elements: str
