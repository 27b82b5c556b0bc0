---
# A campaign marks the nodes that are still to do with an attribute in Pacemaker, so that the next run can finish an interrupted one.
- name: Find the nodes that an interrupted run has left to do
  cairn.hci.cluster_node_info:
  delegate_to: "{{ _asked.speaker }}"
  run_once: true
  register: rolling

- name: Start a campaign
  vars:
    campaign_unfinished: "{{ rolling.nodes | selectattr('attributes.' ~ campaign, 'defined') | length > 0 }}"
    # One that is still drained has to return before another one leaves.
    campaign_waits: "{{ rolling.nodes | rejectattr('availability', 'equalto', 'active') | length > 0 }}"
  block:
    - name: Check that this node can be drained, unless a run is unfinished
      cairn.hci.cluster_node:
        name: "{{ inventory_hostname }}"
        availability: drained
        leave_domains: "{{ leave_vms | default(false, true) | bool }}"
        storage_vms: "{{ groups['storage_vms'] | default([]) }}"
      delegate_to: "{{ _asked.speaker }}"
      throttle: 1
      check_mode: true
      changed_when: false
      when: not campaign_unfinished

    - name: Mark all nodes
      when: not campaign_unfinished or (campaign_all | default(false) and not campaign_waits)
      block:
        - name: Prepare the mark of this node
          ansible.builtin.set_fact:
            campaign_node: "{{ {'name': inventory_hostname, 'attributes': {campaign: ansible_facts.cairn_node.boot_id}} }}"

        # In one step, so that an interrupted run has marked either all nodes or none.
        - name: Mark the nodes with their current boot IDs
          cairn.hci.cluster_node:
            nodes: "{{ ansible_play_hosts | map('extract', hostvars, 'campaign_node') }}"
          delegate_to: "{{ _asked.speaker }}"
          run_once: true
