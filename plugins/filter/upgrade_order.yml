---
DOCUMENTATION:
  name: upgrade_order
  short_description: Choose the nodes that an upgrade of Debian works on
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - A node that an interrupted run has begun comes first, then those with a monitor, other members, and remote nodes.
  positional: old, begun, no_return
  options:
    _input:
      description: The fact C(cairn_node) of each node, by name.
      type: dict
      required: true
    old:
      description: The nodes that run the old release, or whose storage VM does.
      type: list
      elements: str
      required: true
    begun:
      description: The nodes that an interrupted run has begun.
      type: list
      elements: str
      required: true
    no_return:
      description: Whether the last monitor may be upgraded. If not, only one node of the cluster is.
      type: bool
      default: false

EXAMPLES: |
  - name: Show the order
    ansible.builtin.debug:
      msg: "{{ dict(groups['nodes'] | zip(groups['nodes'] | map('extract', hostvars, 'cairn_node'))) | cairn.hci.upgrade_order(groups['nodes'], []) }}"

RETURN:
  _value:
    description:
      - The nodes to upgrade C(now) and C(later), in order, and the C(last) one with an old monitor, which is the point of no return.
    type: dict
