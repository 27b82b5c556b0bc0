---
DOCUMENTATION:
  name: status_table
  short_description: Format the state of the cluster as text tables
  version_added: 0.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns readable tables of nodes, OSDs, pools and VMs.
    - Requires the results of M(cairn.hci.node_info), M(cairn.hci.ceph_info) and M(cairn.hci.ha_info) in the variables C(cairn_node),
      C(cairn_ceph) and C(cairn_ha) of the nodes. With that of M(cairn.hci.tls_certificate_info) in C(cairn_tls), it warns of
      certificates that expire within 60 days.
    - The result of M(cairn.hci.health_info) in C(cairn_status) stands for all of these but C(cairn_node).
  positional: groups, state
  options:
    _input:
      description: The variable C(hostvars).
      type: dict
      required: true
    groups:
      description: The variable C(groups).
      type: dict
      required: true
    state:
      description:
        - Newer results, used instead of those variables.
        - C(ceph) and C(ha) are those of M(cairn.hci.ceph_info) and M(cairn.hci.ha_info), C(domains) those of
          M(cairn.hci.domain_info) by node.
      type: dict

EXAMPLES: |
  - name: Show the cluster
    ansible.builtin.debug:
      msg: "{{ hostvars | cairn.hci.status_table(groups) }}"

RETURN:
  _value:
    description: The tables.
    type: str
