---
__network_node: "{{ cairn_plan.nodes[inventory_hostname] }}"
__network_links: "{{ __network_node.interfaces + __network_node.bonds + __network_node.vlans + __network_node.bridges
  + __network_node.overlays + __network_node.absent }}"
# The link below a VLAN is configured again when the VLAN goes.
__network_interrupting: "{{ __network_compared.bridges | selectattr('interrupts', 'defined') | selectattr('interrupts') | list
  + __network_node.absent | selectattr('type', 'eq', 'vlan') | selectattr('name', 'in', __network_compared.diff.after) | list }}"

# The nodes whose change is postponed, and the others, in the order of the inventory.
__network_waiting: "{{ ansible_play_hosts | map('extract', hostvars) | selectattr('_network_waits', 'defined') | map(attribute='inventory_hostname') }}"
__network_asked: "{{ ansible_play_hosts | reject('in', __network_waiting) }}"
__network_differ: "{{ __network_asked | zip(__network_asked | map('extract', hostvars, ['__network_compared', 'diff', 'after']))
  | selectattr('1') | map('first') }}"
