---
DOCUMENTATION:
  name: unanswered
  short_description: Explain why nodes did not answer
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns why nodes did not answer playbooks/steps/ask.yml, with the remedy.
  positional: names
  options:
    _input:
      description: The variables of all hosts, C(hostvars).
      type: dict
      required: true
    names:
      description: The nodes.
      type: list
      elements: str
      required: true

EXAMPLES: |
  - name: Show why nodes do not answer
    ansible.builtin.debug:
      msg: "{{ hostvars | cairn.hci.unanswered(groups['nodes']) }}"

RETURN:
  _value:
    description: One sentence for each reason.
    type: list
    elements: str
