---
DOCUMENTATION:
  name: waiting_updates
  short_description: Find updates that wait for an administrator
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns which nodes and storage VMs have updates that aren't automatic, because they would disturb the cluster.
    - Requires the results of M(cairn.hci.node_info) with O(cairn.hci.node_info#module:updates) in the variables
      C(cairn_node).
  positional: hostvars
  options:
    _input:
      description: The fact C(cairn_plan).
      type: dict
      required: true
    hostvars:
      description: The variables of all hosts.
      type: dict
      required: true

EXAMPLES: |
  - name: Show the updates that wait for an administrator
    ansible.builtin.debug:
      msg: "{{ cairn_plan | cairn.hci.waiting_updates(hostvars) }}"

RETURN:
  _value:
    description: One sentence for each kind of update.
    type: list
    elements: str
