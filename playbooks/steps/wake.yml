---
- name: Fail if Ansible has read only a part of the inventory
  ansible.builtin.import_playbook: read.yml

# Imported by the playbooks that need all nodes, before they ask for their state. They decide whether they can do without one.
- name: Wake the sleeping nodes
  hosts: "{{ groups['nodes'] | default([]) or 'all:!all' }}"
  gather_facts: false
  tags: always
  vars:
    wake_names: >-
      {{ groups['nodes'] | map('extract', hostvars) | selectattr('ha_sleep', 'defined') | selectattr('ha_sleep') | map(attribute='inventory_hostname') }}
    wake_others: "{{ groups['nodes'] | reject('in', wake_names) }}"
  tasks:
    - name: Switch the nodes on, and wait until they can take VMs
      cairn.hci.step:
        awake_node:
          nodes: "{{ groups['nodes'] | cairn.hci.named }}"
          timeout: 0
      register: wake_tried
      throttle: 1
      ignore_unreachable: true
      failed_when: false
      when:
        - need_awake | default(true) and wake_names | length > 0
        # Several, because some may be lost or new.
        - inventory_hostname in wake_others[:3] + wake_others[-1:]

    - name: Report why nodes did not wake up
      ansible.builtin.debug:
        msg: "{{ wake_errors | join('\n') or wake_late | join(', ') ~ ' did not wake up earlier; check the BMC and the console.' }}"
      vars:
        wake_results: "{{ ansible_play_hosts | map('extract', hostvars, 'wake_tried') | rejectattr('unreachable', 'defined') }}"
        wake_failed: "{{ wake_results | rejectattr('nodes', 'defined') }}"
        # A node that is new or stopped can't wake others, which is not a fault.
        wake_errors: >-
          {{ wake_failed | rejectattr('problems', 'defined') | map(attribute='msg', default='') | select | unique
             + wake_failed | map(attribute='problems', default=[]) | flatten | rejectattr('code', 'in', ['not_installed', 'quorum'])
             | map(attribute='text') | unique }}
        wake_late: "{{ wake_results | map(attribute='nodes', default=[]) | flatten | selectattr('late') | map(attribute='name') | unique }}"
      run_once: true
      when: wake_errors | length > 0 or wake_late | length > 0
