---
# Imported by the playbooks that need all nodes, before they ask for their state. They also report it if this doesn't succeed.
- name: Wake the sleeping nodes
  hosts: "{{ groups['nodes'] | default([]) or 'all:!all' }}"
  gather_facts: false
  tags: always
  vars:
    wake_names: >-
      {{ groups['nodes'] | map('extract', hostvars) | selectattr('ha_sleep', 'defined') | selectattr('ha_sleep') | map(attribute='inventory_hostname') }}
  tasks:
    - name: Switch the nodes on, and wait until they can take VMs
      cairn.hci.awake_node:
        nodes: "{{ groups['nodes'] | cairn.hci.named }}"
        timeout: 0
      throttle: 1
      ignore_unreachable: true
      failed_when: false
      when:
        # Several, because some may be lost or asleep.
        - inventory_hostname in groups['nodes'][:3] + groups['nodes'][-1:]
        - need_awake | default(true) and wake_names | length > 0 and inventory_hostname not in wake_names
