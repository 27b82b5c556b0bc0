---
DOCUMENTATION:
  name: named
  short_description: Convert names or a dictionary into a list for a module
  version_added: 0.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns one dictionary per name. It contains the name, under C(name) or another key, and the default options.
  positional: defaults, key
  options:
    _input:
      description:
        - A list of names, or a dictionary of objects by name.
        - An object without options may be null.
      type: raw
      required: true
    defaults:
      description: Default options of all objects. The options of an object take precedence.
      type: dict
      default: {}
    key:
      description: Key under which the name is stored.
      type: str
      default: name

EXAMPLES: |
  - name: Create two pools
    cairn.hci.ceph_pool:
      pools: "{{ {'fast': {'device_class': 'nvme'}, 'vms': {}} | cairn.hci.named({'application': 'rbd'}) }}"

  - name: Stop two OSDs
    cairn.hci.ceph_osd_daemon:
      daemons: "{{ [3, 4] | cairn.hci.named({'running': false}, 'id') }}"

RETURN:
  _value:
    description: The objects as a list.
    type: list
    elements: dict
