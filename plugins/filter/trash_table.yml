---
DOCUMENTATION:
  name: trash_table
  short_description: Format the trash and detached images as a text table
  version_added: 1.2.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns a table of the images in the trash, followed by those that no VM has.
  options:
    _input:
      description: The value C(unused) that M(cairn.hci.rbd_trash_info) returns.
      type: dict
      required: true

EXAMPLES: |
  - name: Show the trash
    ansible.builtin.debug:
      msg: "{{ found.unused | cairn.hci.trash_table }}"

RETURN:
  _value:
    description: The lines of the table.
    type: list
    elements: str
