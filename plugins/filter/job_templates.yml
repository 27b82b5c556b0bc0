---
DOCUMENTATION:
  name: job_templates
  short_description: Convert the operator's actions to job templates of AWX
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - C(playbooks/awx.yml) creates these templates.
  positional: cluster
  options:
    _input:
      description: The list C(verbs) of C(playbooks/vars/verbs.yml).
      type: list
      elements: dict
      required: true
    cluster:
      description: The name of the cluster, with which the names of all templates begin.
      type: str
      required: true

EXAMPLES: |
  - name: Show the survey of a job template
    ansible.builtin.debug:
      msg: "{{ (verbs | cairn.hci.job_templates('mine')).drain.survey }}"

RETURN:
  _value:
    description:
      - By the name of the action, a dictionary with the C(name), the C(description) and the C(playbook) of its template, the C(role) of those who may
        run it, whether it C(can_check) what it would change, and its C(survey).
    type: dict
