DOCUMENTATION:
  name: expiring
  short_description: Which backups and snapshots would expire
  version_added: 2.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Compares how long a node keeps backups and snapshots with the plan.
  positional: vms
  options:
    _input: {description: The settings that a node has for backups., type: dict, required: true}
    vms: {description: The settings of each VM in the plan., type: dict, required: true}

EXAMPLES: |
  - name: Show which backups would expire
    ansible.builtin.debug:
      msg: "{{ settings | cairn.hci.expiring(cairn_plan.backup.vms) }}"

RETURN:
  _value:
    description: The sentences.
    type: list
    elements: str
