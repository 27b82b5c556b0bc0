---
# Addresses in the storage network, as OVN writes them.
ovn_addresses: "{{ dict(cairn_plan.nodes | zip(cairn_plan.nodes.values() | map(attribute='storage_ip') | map('regex_replace', '^(.*:.*)$', '[\\1]'))) }}"
ovn_address: "{{ ovn_addresses[inventory_hostname] }}"
ovn_members: "{{ cairn_plan.ovn.central | map('extract', ovn_addresses) }}"
ovn_northbound: "{{ ovn_members | map('regex_replace', '^(.*)$', 'ssl:\\1:6641') | join(',') }}"
ovn_southbound: "{{ ovn_members | map('regex_replace', '^(.*)$', 'ssl:\\1:6642') | join(',') }}"
# The bridges through which the routers reach the site.
ovn_uplinks: "{{ cairn_plan.ovn.routers.values() | map(attribute='uplink') | unique | sort }}"

# Clients use the first port, the other members the second one.
ovn_databases:
  - {name: nb, schema: OVN_Northbound, port: 6641, member_port: 6643, election_ms: 1000}
  # Its leader sends no heartbeats during a transaction, which takes seconds for 1,000 new ports. With OVN's default of 1 s, it would be voted
  # out, and so would each successor that tries the same transaction. Routers fail over without waiting for an election.
  - {name: sb, schema: OVN_Southbound, port: 6642, member_port: 6644, election_ms: 5000}
# The nodes that should run the databases, but lack them.
ovn_lacking: "{{ cairn_plan.ovn.central | reject('in', ovn_having) }}"
ovn_creates: "{{ ovn_having | length == 0 and inventory_hostname == ovn_lacking | select('in', ansible_play_hosts) | first | default }}"
ovn_having: >-
  {{ cairn_plan.nodes | zip(cairn_plan.nodes | map('extract', hostvars, ['ansible_facts', 'cairn_node', 'ovn_databases']))
     | selectattr('1') | map('first') }}

ovn_services: >-
  {{ (inventory_hostname in cairn_plan.ovn.central) | ternary(['ovn-ovsdb-server-nb', 'ovn-ovsdb-server-sb', 'ovn-northd'], [])
     + ['ovn-controller'] }}
# The unit of ovn-controller sets Open vSwitch up only when it starts.
_ovn_switch_differs: >-
  {{ cairn_node.ovn_switch is not none
     and (cairn_node.ovn_switch.southbound != ovn_southbound or ovn_uplinks | difference(cairn_node.ovn_switch.uplinks) | length > 0) }}
# The role base writes these before it installs the packages. Otherwise, each node would start databases of its own.
ovn_files:
  - path: /etc/default/ovn-nbctl
    content: "{{ lookup('ansible.builtin.template', 'client.j2') }}"
  # A restart of Open vSwitch cuts the VMs off for seconds, so it waits for playbooks/rolling_update.yml, as in the role base.
  - path: /etc/apt/apt.conf.d/60cairn-ovn
    content: "Unattended-Upgrade::Package-Blacklist { \"openvswitch\"; \"ovn\"; };\n"
  - path: /etc/needrestart/conf.d/cairn-ovn.conf
    content: "$nrconf{override_rc}{qr(^(openvswitch|ov[ns]))} = 0;\n"
  - path: /etc/openvswitch/system-id.conf
    content: "{{ inventory_hostname }}\n"
  - path: /etc/systemd/system/ovn-ovsdb-server-nb.service.d/cairn-ovn.conf
    content: "{{ lookup('ansible.builtin.template', 'database.conf.j2', template_vars={'database': ovn_databases[0]}) }}"
    unit: ovn-ovsdb-server-nb.service
  - path: /etc/systemd/system/ovn-ovsdb-server-sb.service.d/cairn-ovn.conf
    content: "{{ lookup('ansible.builtin.template', 'database.conf.j2', template_vars={'database': ovn_databases[1]}) }}"
    unit: ovn-ovsdb-server-sb.service
  - path: /etc/systemd/system/ovn-northd.service.d/cairn-ovn.conf
    content: "{{ lookup('ansible.builtin.template', 'northd.conf.j2') }}"
    unit: ovn-northd.service
  - path: /etc/systemd/system/ovn-controller.service.d/cairn-ovn.conf
    content: "{{ lookup('ansible.builtin.template', 'controller.conf.j2') }}"
    unit: ovn-controller.service
  # Four times the kernel's default. OVN's own limit, ct-zone-limit, would make each new connection of a VM slower the more it has: the kernel
  # counts them one by one. ovn-controller applies it whenever it starts.
  - path: /etc/sysctl.d/50-cairn-ovn-controller.conf
    content: "net.netfilter.nf_conntrack_max = 1048576\n"
    unit: ovn-controller.service
  # At boot, taps of VMs that ran here before the node failed would take the network from those VMs, and routers would return to a node that
  # can't forward yet.
  - path: /etc/systemd/system/ovs-vswitchd.service.d/cairn-ovn.conf
    content: "{{ lookup('ansible.builtin.template', 'switch.conf.j2') }}"

# What earlier runs have left on the node. remove.yml looks itself, because the facts may lack the files.
_ovn_there: >-
  {{ _ovn_left.files | map(attribute='path') if _ovn_left is defined
     else cairn_node.files | default({}, true) | select('search', '/06-cairn-.*ovn') }}
_ovn_linked: "{{ _ovn_there | select('search', 'netdev$') | map('regex_replace', '.*06-cairn-ovn-(.*)[.]netdev', '\\1') }}"
# For remove.yml: our other files, our bridges, and whether Open vSwitch has no others.
_ovn_own: [/var/lib/ovn]
_ovn_ours: "{{ ['br-int'] + _ovn_linked | map('regex_replace', '^', 'br-') }}"
_ovn_alone: "{{ _ovn_bridges.rc == 0 and _ovn_bridges.stdout_lines | difference(_ovn_ours) | length == 0 }}"
