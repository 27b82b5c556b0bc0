---
# The role network leaves out the nodes whose links a running cluster uses. They change here, one at a time.
- name: Change the network of a running cluster node by node
  hosts: "{{ groups['nodes'] | map('extract', hostvars) | selectattr('_network_waits', 'defined') | map(attribute='inventory_hostname') | default([]) }}"
  order: sorted
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  vars:
    campaign: cairn-network
    speaker: "{{ cairn_plan.monitors | map(attribute='name') | difference([inventory_hostname]) | first | default(inventory_hostname) }}"
    rolling_stays_up: true # So VMs that can't move may stay.
    rolling_timeout: 600
    network_member: "{{ cairn_plan.nodes[inventory_hostname].member }}"
    network_ceph: "{{ ['ceph-mon.target', 'ceph-mgr.target', 'ceph-osd.target'] if cairn_plan.ceph is not none else [] }}"
    network_services: "{{ network_ceph + (network_member | ternary(ansible_facts.cairn_node.ha.services, [])) }}"
  tasks:
    - name: Change the network of this node
      ansible.builtin.import_tasks: ../rolling/network.yml
      tags: network
