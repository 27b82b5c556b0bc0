---
DOCUMENTATION:
  name: import_notes
  short_description: Name what an import does not carry over
  version_added: 1.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns a sentence for each difference that matters to the guest. Fails if the inventory gives the VM a firmware with which it would not boot.
  positional: variables, declared
  options:
    _input:
      description: The machine, as M(cairn.hci.appliance_info) returns it.
      type: dict
      required: true
    variables:
      description: The variables, as P(cairn.hci.imported_vm#filter) returns them.
      type: dict
      required: true
    declared:
      description: The variables that the inventory has for the VM; empty if it is not in the inventory.
      type: dict
      required: true

EXAMPLES: |
  - name: Name what an import does not carry over
    ansible.builtin.debug:
      msg: "{{ old.machine | cairn.hci.import_notes(variables, {}) }}"

RETURN:
  _value:
    description: The sentences.
    type: list
    elements: str
