---
DOCUMENTATION:
  name: inventory_lines
  short_description: Write hosts and their variables as lines for an inventory
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns YAML that declares the hosts in a group. Merge it into the inventory to keep them.
    - C(vm_user_data) and C(vm_answer_files) may contain passwords, so a sentence stands for their content.
  positional: group
  options:
    _input:
      description: The variables of each host, by its name.
      type: dict
      required: true
    group:
      description: The group of the hosts.
      type: str
      default: vms

EXAMPLES: |
  - name: Show the lines that keep a new VM
    ansible.builtin.debug:
      msg: "{{ {'web9': {'vm_memory': '4GiB', 'vm_nics': [{'network': 'lan'}]}} | cairn.hci.inventory_lines }}"

RETURN:
  _value:
    description: The lines.
    type: str
