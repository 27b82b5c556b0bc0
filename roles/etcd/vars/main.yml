---
etcd_address: "{{ cairn_plan.addresses[inventory_hostname].storage_ip }}"
# The address of each member by name, also of those that the inventory leaves out.
etcd_members: >-
  {{ dict(cairn_plan.addresses | zip(cairn_plan.addresses.values() | map(attribute='storage_ip')) | selectattr(1, 'in', cairn_plan.monitor_addresses)) }}
# Where a member may answer: the present ones may all be about to leave.
etcd_peers: "{{ (cairn_plan.monitor_addresses + cairn_plan.etcd.old_members | map('extract', cairn_plan.addresses, 'storage_ip') | list) | unique }}"
etcd_founds: "{{ not cairn_plan.etcd.exists and inventory_hostname == cairn_plan.speaker }}"
etcd_former: "{{ hostvars[cairn_plan.etcd.seed].ansible_facts.cairn_node.etcd.members | reject('in', etcd_members) }}"
etcd_election_ms: "{{ cairn_plan.etcd.election_ms }}"
