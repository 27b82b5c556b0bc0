---
DOCUMENTATION:
  name: ending
  short_description: Find certificates that expire soon
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns which of the cluster's certificates have expired, or will expire within a number of days.
  positional: days
  options:
    _input:
      description: The value C(certificates) that M(cairn.hci.tls_certificate_info) returned.
      type: list
      elements: dict
      required: true
    days:
      description: Number of days to look ahead.
      type: int
      default: 0

EXAMPLES: |
  - name: Check that no certificate expires within 60 days
    ansible.builtin.assert:
      that: (tls.certificates | cairn.hci.ending(60)) == []

RETURN:
  _value:
    description: One sentence for each certificate.
    type: list
    elements: str
