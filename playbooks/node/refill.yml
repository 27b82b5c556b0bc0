---
# Moves the VMs back to `undrain_names`.
- name: Record where the VMs run
  cairn.hci.settle:
    timeout: 0
  register: undrain_look

- name: Move the VMs back
  cairn.hci.cluster_node:
    nodes: "{{ undrain_names | cairn.hci.named({'availability': 'returning'}) }}"
    cancel_on_exit: true
  register: undrain_begun

- name: Wait until the VMs are back
  cairn.hci.settle:
    before: "{{ undrain_look.settled }}"
    live: "{{ _refill_live | default(omit) }}"
    nodes: "{{ undrain_names }}"
    timeout: "{{ _refill_seconds or 1 }}"
