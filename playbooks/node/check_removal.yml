---
# Imported by remove_node.yml. Refuses everything that can be refused, and changes nothing. Creates the groups `staying`,
# `departing` (the node to remove, if it still answers) and `staying_speaker` (a node that can run commands for the whole cluster).
- name: Find the nodes that stay
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  vars_files: [vars.yml]
  tasks:
    - name: Group the nodes that stay
      ansible.builtin.group_by:
        key: staying
      changed_when: false
      when: inventory_hostname not in node_names

    # It will be erased, so it must not be another server at a wrong address. That one would count as silent.
    - name: Group the node to remove if it answers
      ansible.builtin.group_by:
        key: departing
      changed_when: false
      when: inventory_hostname in node_names and cairn_node is defined and cairn_node.hostname == inventory_hostname

    - name: Fail unless one node of this cluster is given, and others stay
      ansible.builtin.assert:
        that: node_names | length == 1 and node_names is subset(node_known) and groups['staying'] | default([]) | length > 0
        fail_msg: >-
          Nothing was changed: pass the node to remove, one at a time, such as -e node=node4. This cluster has {{ node_known | join(', ') }};
          the last one can only be removed with playbooks/destroy.yml.
        quiet: true
      vars:
        node_facts: "{{ groups['answering'] | default([]) | map('extract', hostvars) | map(attribute='cairn_node') }}"
        node_hosts: "{{ node_facts | map(attribute='hosts') | map('list') | flatten }}"
        # An interrupted run may have left a dead node only there.
        node_peers: "{{ node_facts | map(attribute='ha.peers') | map('list') | flatten }}"
        node_known: "{{ groups['nodes'] | union(node_hosts) | union(node_peers) | sort }}"
      run_once: true

    # group_by adds to a group of the inventory with the same name.
    - name: Fail if other hosts would be erased, too
      ansible.builtin.assert:
        that: groups['departing'] | default([]) is subset(node_names)
        fail_msg: "Nothing was changed: the group departing has other hosts, which would be erased, too; rename that group in your inventory."
        quiet: true
      run_once: true

    - name: Fail if --limit leaves out a node
      ansible.builtin.assert:
        that: groups['nodes'] | difference(ansible_play_hosts) | length == 0
        fail_msg: "Nothing was changed: all nodes have to forget the removed one; run without --limit."
        quiet: true
      run_once: true

    - name: Protect the servers of an external Ceph cluster
      ansible.builtin.import_tasks: not_theirs.yml
      when: inventory_hostname in groups['departing'] | default([])

    - name: Fail if the node has VMs that aren't in the inventory
      ansible.builtin.assert:
        that: node_unknown_vms | length == 0
        fail_msg: "Nothing was changed: {{ inventory_hostname }} has {{ node_unknown_vms | join(', ') }}, not in the inventory; declare or remove it first."
        quiet: true
      vars:
        node_unknown_vms: "{{ cairn_node.domains | map(attribute='name') | difference(groups['vms'] | default([])) }}"
      when: inventory_hostname in groups['departing'] | default([])

- name: Check the cluster without the node
  hosts: staying
  gather_facts: false
  any_errors_fatal: true
  vars_files: [vars.yml]
  tasks:
    - name: Check the inventory and the nodes that stay
      ansible.builtin.import_role:
        name: cairn.hci.preflight
        rolespec_validate: false
      vars:
        _preflight_leaving: "{{ node_names }}"

    - name: Group a node that can run commands for the whole cluster
      ansible.builtin.group_by:
        key: staying_speaker
      changed_when: false
      when: inventory_hostname == cairn_plan.ceph.seed

- name: Check the storage and the VMs
  hosts: staying_speaker
  gather_facts: false
  any_errors_fatal: true
  vars_files: [vars.yml]
  tasks:
    - name: Get the state of Ceph
      cairn.hci.ceph_info:
      register: node_ceph

    - name: Remember the OSDs of the node
      ansible.builtin.set_fact:
        node_osds: "{{ node_ceph.ceph.osds | selectattr('host', 'in', node_names) | map(attribute='id') }}"

    - name: Fail if a node runs, but can't be reached
      ansible.builtin.assert:
        that: node_silent | intersect(node_up) | length == 0
        fail_msg: >-
          Nothing was changed: {{ node_silent | intersect(node_up) | join(', ') }} does not answer over SSH, but its storage runs; correct
          ansible_host, or switch the node off.
        quiet: true
      vars:
        node_up: "{{ node_ceph.ceph.quorum + node_ceph.ceph.osds | selectattr('up') | map(attribute='host') }}"

    - name: Fail if nobody knows whether a silent node is off
      ansible.builtin.assert:
        that: node_silent | length == 0 or node_fenced or powered_off | default(false, true) | bool
        fail_msg: >-
          Nothing was changed: {{ node_silent | join(', ') }} does not answer, and this cluster does not fence; make sure that it is off, and
          add -e powered_off=true.
        quiet: true
      vars:
        node_fenced: "{{ cairn_plan.ha is not none and cairn_plan.ha.fencing }}"

    - name: Fail if a silent node may still run VMs
      cairn.hci.cluster_node:
        nodes: "{{ node_silent | cairn.hci.named({'state': 'absent'}) }}"
      check_mode: true
      changed_when: false
      when: cairn_plan.ha is not none and node_silent | length > 0

    - name: Fail if a silent node has the last copy of some data
      cairn.hci.ceph_osd_map:
        osds: "{{ node_lost | cairn.hci.named({'state': 'destroyed'}, 'id') }}"
      check_mode: true
      changed_when: false
      vars:
        node_lost: "{{ node_ceph.ceph.osds | selectattr('host', 'in', node_silent) | map(attribute='id') }}"
      when: node_lost | length > 0

    - name: Fail if the other OSDs can't take the data
      cairn.hci.ceph_osd_map:
        osds: "{{ node_osds | cairn.hci.named({'in': false}, 'id') }}"
      check_mode: true
      changed_when: false
      when: node_osds | length > 0

    - name: Find the nodes that are still in Pacemaker
      cairn.hci.cluster_node_info:
        name: "{{ node_names }}"
      register: node_members
      when: cairn_plan.ha is not none

    - name: Fail if a VM can't leave the node
      cairn.hci.cluster_node:
        nodes: "{{ node_online | cairn.hci.named({'availability': 'drained'}) }}"
        storage_vms: "{{ groups['storage_vms'] | default([]) }}"
      check_mode: true
      changed_when: false
      when: node_online | length > 0

    # Without high availability, that is every VM. Otherwise, a node may have been drained with leave_vms, or have left Pacemaker.
    - name: Fail if the node runs VMs that can't be migrated
      ansible.builtin.assert:
        that: node_bound | length == 0
        fail_msg: "Nothing was changed: {{ node_bound | join(', ') }} can't be migrated; shut it down, and it will start on another node."
        quiet: true
      vars:
        node_domains: "{{ groups['departing'] | default([]) | map('extract', hostvars, ['cairn_node', 'domains']) | flatten }}"
        node_movable: "{{ (cairn_plan.ha_vms if node_online else []) | map(attribute='name') | union(groups['storage_vms'] | default([])) }}"
        node_bound: "{{ node_domains | selectattr('active') | map(attribute='name') | difference(node_movable) }}"
