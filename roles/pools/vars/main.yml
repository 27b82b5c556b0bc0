---
# As in /etc/cairn/pools.json, which has no secrets.
_pools_here: "{{ cairn_plan.nodes[inventory_hostname].pools }}"
_pools_own: "{{ _pools_here.values() | rejectattr('elsewhere', 'defined') }}"
# A kind also cleans up after a pool that is gone.
_pools_kinds: "{{ (_pools_own + (cairn_node.pools | default({}, true)).values() | list) | map(attribute='kind') | unique }}"
# Without Ceph, each node that runs VMs has copies of their seeds.
_pools_stored_here: "{{ cairn_plan.ceph is none and not cairn_plan.nodes[inventory_hostname].witness }}"
# The pools of the kind _pools_kind, with all their settings.
pools_wanted: >-
  {{ (lookup('cairn.hci.checked', 'storage_pools') if _pools_own else {}) | dict2items | selectattr('value.kind', 'eq', _pools_kind) | items2dict }}
# Only one node creates what all share.
pools_creator: >-
  {{ inventory_hostname == cairn_plan.nodes | dict2items | rejectattr('value.witness') | map(attribute='key') | select('in', ansible_play_hosts) | first }}
