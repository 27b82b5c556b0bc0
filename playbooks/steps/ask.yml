---
# Imported by the other playbooks. Takes the cluster's lock, gets the state of each node and creates the groups `answering` (the nodes
# that answer) and `speakers` (those that can run commands for the whole cluster).
- name: Fail if the run would leave out nodes
  ansible.builtin.import_playbook: whole.yml

- name: Get the state of the nodes
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Get the state of the node
      cairn.hci.node_info:
        lock: "{{ cluster_lock | default(true) | string | default(true, true) | bool }}"
        images: "{{ need_images | default(false) }}"
      register: ask_node
      # If the importing playbook needs a node that doesn't answer, it reports it.
      failed_when: false

    - name: Lock the nodes that --limit leaves out
      cairn.hci.node_info:
        lock: "{{ cluster_lock | default(true) | string | default(true, true) | bool }}"
      delegate_to: "{{ ask_other }}"
      delegate_facts: true
      loop: "{{ groups['nodes'] | difference(ansible_play_hosts_all) }}"
      loop_control: {loop_var: ask_other}
      run_once: true
      register: ask_others
      failed_when: false

    - name: Fail if another run is changing the cluster
      ansible.builtin.assert:
        that: ask_refused | length == 0
        fail_msg: "{{ ask_refused | unique | join(' ') }} Nothing was changed."
        quiet: true
      vars:
        ask_refused: >-
          {{ (ansible_play_hosts | map('extract', hostvars, 'ask_node') | list + ask_others.results | default([]))
             | selectattr('holder', 'defined') | map(attribute='msg') }}
      run_once: true

    - name: Group the nodes that answer
      ansible.builtin.group_by:
        key: answering
      changed_when: false
      when: cairn_node is defined

    - name: Group the nodes with a storage VM
      ansible.builtin.group_by:
        key: with_storage_vm
      changed_when: false
      when:
        - ceph_osd_placement | default('host') == 'vm'
        - inventory_hostname in groups['storage_vms'] | default([]) | map('extract', hostvars, 'vm_node')

    - name: Group the nodes that can run cluster commands
      ansible.builtin.group_by:
        key: speakers
      changed_when: false
      # Playbooks that can do without Pacemaker pass ha_enabled.
      vars: &speaks
        ask_speaks: >-
          {{ cairn_node is defined
             and (cairn_node.ceph.mon_state in ['leader', 'peon'] or inventory_hostname in cairn_node.ceph.external.speakers | default([]))
             and (cairn_node.ha.running or not need_pacemaker | default(true) | bool) }}
      when: ask_speaks and not ha_witness | default(false) | bool

    # The first of the group imports, exports and restores disks.
    - name: Add a witness last to the nodes that run cluster commands
      ansible.builtin.group_by:
        key: speakers
      changed_when: false
      vars: *speaks
      when: ha_witness | default(false) | bool and ask_speaks

    - name: Fail if no node can run cluster commands
      ansible.builtin.assert:
        that: groups['speakers'] | default([]) | length > 0
        fail_msg: >-
          Nothing was changed, because
          {{ (ha_enabled | default(true) | bool or not need_pacemaker | default(true) | bool)
             | ternary('no node with a monitor in quorum (and Pacemaker) answers; see playbooks/status.yml, or start a stopped cluster with '
                       ~ 'playbooks/cluster_start.yml.', 'this needs Pacemaker, and ha_enabled is false. To switch a node off, shut its VMs '
                       ~ 'down with playbooks/vm/power.yml, then power it off.') }}
          {{ hostvars | cairn.hci.unanswered(groups['nodes']) | join(' ') }}
        quiet: true
      run_once: true
      when: need_speaker | default(true)

    - name: Fail if no node answers
      ansible.builtin.assert:
        that: groups['answering'] | default([]) | length > 0
        fail_msg: "None of {{ groups['nodes'] | join(', ') }} answers. {{ hostvars | cairn.hci.unanswered(groups['nodes']) | join(' ') }}"
        quiet: true
      run_once: true
