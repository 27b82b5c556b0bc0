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

__network_announces: "{{ cairn_plan.ovn is not none and lookup('cairn.hci.checked', 'network_bgp') is truthy }}"
__network_frr: "{{ __network_announces or cairn_plan.evpn is not none }}"
# It is there before the package is, which tells an administrator's own FRR from ours.
__network_frr_unit:
  path: /etc/systemd/system/frr.service.d/cairn.conf
  content: "[Unit]\nDescription=FRRouting, which announces the isolated networks\n"
__network_frr_files:
  - "{{ __network_frr_unit }}"
  - path: /etc/frr/daemons
    content: "bgpd=yes\nvtysh_enable=yes\nzebra_options='-A 127.0.0.1'\nbgpd_options='-A 127.0.0.1'\n"
    unit: frr.service
  - path: /etc/frr/frr.conf
    secret: "{{ lookup('ansible.builtin.template', 'frr.conf.j2') }}"
    owner: frr
    group: frr
    mode: "0640"
    unit: frr.service
# While FRR restarts, machines outside the cluster can't reach the node's VMs. So its updates wait for playbooks/rolling_update.yml.
# The last file also marks a node that speaks EVPN.
__network_evpn_files:
  - path: /etc/apt/apt.conf.d/60cairn-evpn
    content: "Unattended-Upgrade::Package-Blacklist { \"frr\"; };\n"
  - path: /etc/needrestart/conf.d/cairn-evpn.conf
    content: "$nrconf{override_rc}{qr(^frr)} = 0;\n"
