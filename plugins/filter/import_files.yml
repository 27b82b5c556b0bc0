---
DOCUMENTATION:
  name: import_files
  short_description: List the files of a machine
  version_added: 1.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns the files that have its disks and CDs. Fails if two have the same name.
  options:
    _input:
      description: The machine, as M(cairn.hci.appliance_info) returns it.
      type: dict
      required: true

EXAMPLES: |
  - name: List the files of a machine
    ansible.builtin.debug:
      msg: "{{ old.machine | cairn.hci.import_files }}"

RETURN:
  _value:
    description: The paths.
    type: list
    elements: str
