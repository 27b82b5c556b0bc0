---
DOCUMENTATION:
  name: snapshot_table
  short_description: Format snapshots of VMs as a text table
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns a table of snapshots with the space that each one holds, and their sum.
  options:
    _input:
      description: The list C(vms) that M(cairn.hci.vm_snapshot_info) returns.
      type: list
      elements: dict
      required: true

EXAMPLES: |
  - name: Show the snapshots
    ansible.builtin.debug:
      msg: "{{ saved.vms | cairn.hci.snapshot_table }}"

RETURN:
  _value:
    description: The lines of the table.
    type: list
    elements: str
