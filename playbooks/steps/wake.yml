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
      delegate_to: "{{ item }}"
      # Two, because one may be lost.
      loop: "{{ (groups['nodes'] | reject('in', wake_names) | list)[:2] if wake_names else [] }}"
      run_once: true
      ignore_unreachable: true
      failed_when: false
      when: need_awake | default(true)
