---
DOCUMENTATION:
  name: comma_separated
  short_description: Split a comma-separated value into names
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns each name once, without surrounding spaces. An empty value, such as an unanswered question of a survey, returns an empty list.
  options:
    _input:
      description: Text, a number, or a list of them.
      type: raw
      required: true

EXAMPLES: |
  # ansible-playbook playbook.yml -e vms=web1,web2
  - name: Show the names
    ansible.builtin.debug:
      msg: "{{ vms | default([]) | cairn.hci.comma_separated }}"

RETURN:
  _value:
    description: The names.
    type: list
    elements: str
