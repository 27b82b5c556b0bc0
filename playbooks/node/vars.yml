---
# The node that is meant (-e node=node4), as a list for the modules.
node_names: "{{ node | default([]) | cairn.hci.comma_separated }}"
# The same if it is online in Pacemaker, and its OSDs.
node_online: "{{ node_members.nodes | default([]) | selectattr('online') | map(attribute='name') }}"
node_osds: "{{ node_ceph.ceph.osds | default([]) | selectattr('host', 'in', node_names) | map(attribute='id') }}"
