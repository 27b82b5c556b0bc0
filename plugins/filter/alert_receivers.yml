---
DOCUMENTATION:
  name: alert_receivers
  short_description: Convert the receivers of alerts to settings of Alertmanager
  version_added: 1.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Gives each mail server, chat channel, topic of ntfy and webhook the format that it accepts. The result has their secrets.
  options:
    _input:
      description: The variables of the role C(monitoring) that name receivers, such as C(monitoring_slack).
      type: dict
      required: true

EXAMPLES: |
  - name: Show the receivers without their secrets
    ansible.builtin.debug:
      msg: "{{ {'monitoring_slack': monitoring_slack} | cairn.hci.alert_receivers | map(attribute='name') }}"

RETURN:
  _value:
    description: For each receiver its C(config), the C(list) of Alertmanager to which that belongs, and a C(name) under which it gets tests.
    type: list
    elements: dict
