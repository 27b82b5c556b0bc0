---
# Drains `drain_names`. With `_drain_live`, it first waits until their VMs run, and fails if one is restarted instead of migrated.
- name: Record where the VMs run
  cairn.hci.settle:
    nodes: "{{ drain_names if _drain_live is defined else omit }}"
    timeout: "{{ _drain_seconds if _drain_live is defined else 0 }}"
  register: drain_look

- name: Drain the node, unless something blocks it
  cairn.hci.cluster_node:
    nodes: "{{ drain_names | cairn.hci.named({'availability': 'drained'}) }}"
    leave_domains: "{{ _drain_leaves | default(false) }}"
    storage_vms: "{{ groups['storage_vms'] | default([]) }}"
    cancel_on_exit: true

- name: Wait until the node is empty
  cairn.hci.settle:
    before: "{{ drain_look.settled }}"
    live: "{{ _drain_live | default(omit) }}"
    timeout: "{{ _drain_seconds | default(drain_timeout | default(3600) | int(3600)) or 1 }}"
    nodes: "{{ drain_names }}"
    empty: "{{ drain_names }}"
