---
# What the filter status_table needs besides the facts of the nodes.
- name: Get the state of the cluster
  cairn.hci.health_info:
    timeout: 10
    cluster:
      tolerant: true
      certificates: "{{ groups['nodes'] }}"
      ovn: "{{ lookup('cairn.hci.checked', 'network_isolated', strict=false) is truthy }}"
  register: cairn_status
  failed_when: false
  when: _status_node.node is defined or (_status_node is not defined and ansible_facts.cairn_node is defined)
