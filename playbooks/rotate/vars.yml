---
rotate_seconds: "{{ older_than | default(3600) | int(3600) }}"
rotate_clients: >-
  {{ ['client.libvirt', 'client.admin', 'client.bootstrap-osd', 'client.crash'] + (cairn_plan.ha is none) | ternary([], ['client.fence']) }}
# Only the disks in Ceph have a key, which a VM gets by a migration.
rotate_movable: "{{ cairn_plan.ha_vms | map(attribute='name') if cairn_plan.ha is not none and cairn_plan.ceph is not none else [] }}"
rotate_running: "{{ rotate_domains | intersect(rotate_movable) }}"
rotate_domains: "{{ ansible_facts.cairn_node.domains | selectattr('active') | map(attribute='name') }}"
# Ansible evaluates this even without Pacemaker, although it isn't used then.
rotate_speaker: "{{ (cairn_plan.ha.members | default([]) | rejectattr('remote') | first | default(cairn_plan.monitors | first)).name }}"
# The same without Ceph.
rotate_monitor: "{{ cairn_plan.speaker if cairn_plan.ceph is none else cairn_plan.ceph.seed }}"
rotate_old: "{{ rotate_files | cairn.hci.started_before_key | difference(groups['storage_vms'] | default([])) }}"
