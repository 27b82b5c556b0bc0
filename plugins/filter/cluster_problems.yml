---
DOCUMENTATION:
  name: cluster_problems
  short_description: Find differences between the cluster and its plan
  version_added: 0.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Compares the state of Ceph, the nodes' domains and, optionally, Pacemaker with the plan that the role C(cairn.hci.preflight) created.
  positional: ceph, domains, ha
  options:
    _input:
      description: The fact C(cairn_plan).
      type: dict
      required: true
    ceph:
      description: The value C(ceph) that M(cairn.hci.ceph_info) returned.
      type: dict
      required: true
    domains:
      description: Domains by node, as returned by M(cairn.hci.domain_info).
      type: dict
      required: true
    ha:
      description: The value C(ha) that M(cairn.hci.ha_info) returned. Omit it if VMs are not highly available.
      type: dict

EXAMPLES: |
  - name: Check that the cluster matches the inventory
    ansible.builtin.assert:
      that: (cairn_plan | cairn.hci.cluster_problems(ceph.ceph, domains)) == []

RETURN:
  _value:
    description: One sentence for each problem, or an empty list.
    type: list
    elements: str
