---
DOCUMENTATION:
  name: outdated_library
  short_description: Tell whether a node needs the library
  version_added: 1.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Compares the library of a node with that of this collection.
  options:
    _input:
      description: The value C(library) that M(cairn.hci.node_info) returned.
      type: raw
      required: true

EXAMPLES: |
  - name: Install the library
    cairn.hci.node_library:
    when: cairn_node.library | cairn.hci.outdated_library

RETURN:
  _value:
    description: True if the node has other code, or none.
    type: bool
