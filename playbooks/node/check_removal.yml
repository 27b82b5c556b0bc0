---
# Imported by remove_node.yml. Refuses everything that can be refused, and changes nothing. The result `_removal` has the nodes that are
# `staying`, the `departing` one (if it still answers), its `osds`, and the `speaker` (a node that can run commands for the whole cluster).
- name: Find the nodes that stay
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Check the node to remove
      cairn.hci.verb:
        checks: [remove_node]
      run_once: true
      register: _removal

- name: Check the cluster without the node
  hosts: "{{ query('cairn.hci.decided', '_removal.staying') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [vars.yml]
  tasks:
    - name: Check the inventory and the nodes that stay
      ansible.builtin.import_role:
        name: cairn.hci.preflight
        rolespec_validate: false
      vars:
        _preflight_leaving: "{{ node_names }}"

    # The last task reports what fails here.
    - name: Try the removal in check mode
      delegate_to: "{{ cairn_plan.speaker if cairn_plan.ceph is none else cairn_plan.ceph.seed }}"
      run_once: true
      block:
        - name: Get the state of Ceph
          cairn.hci.ceph_info:
          register: node_ceph
          when: cairn_plan.ceph is not none

        - name: Find out whether etcd keeps its majority
          cairn.hci.step:
            etcd_member:
              members: "{{ node_names | cairn.hci.named({'state': 'absent'}) }}"
          register: node_unvoted
          check_mode: true
          changed_when: false
          failed_when: false
          when: cairn_plan.ceph is none

        - name: Find the nodes that are still in Pacemaker
          cairn.hci.cluster_node_info:
            name: "{{ node_names }}"
          register: node_members
          when: cairn_plan.ha is not none

        - name: Find out whether a silent node may still run VMs
          cairn.hci.cluster_node:
            nodes: "{{ _removal.silent | cairn.hci.named({'state': 'absent'}) }}"
          register: node_forgotten
          check_mode: true
          changed_when: false
          failed_when: false
          when: cairn_plan.ha is not none and _removal.silent | length > 0

        - name: Find out whether a silent node has the last copy of some data
          cairn.hci.ceph_osd_map:
            osds: "{{ node_osds | cairn.hci.named({'state': 'destroyed'}, 'id') }}"
          register: node_destroyed
          check_mode: true
          changed_when: false
          failed_when: false
          when: node_osds | length > 0 and _removal.silent | length > 0

        - name: Find out whether the other OSDs can take the data
          cairn.hci.ceph_osd_map:
            osds: "{{ node_osds | cairn.hci.named({'in': false}, 'id') }}"
          register: node_emptied
          check_mode: true
          changed_when: false
          failed_when: false
          when: node_osds | length > 0

        - name: Find out whether the VMs can leave the node
          cairn.hci.cluster_node:
            nodes: "{{ node_online | cairn.hci.named({'availability': 'drained'}) }}"
            storage_vms: "{{ groups['storage_vms'] | default([]) }}"
          register: node_drained
          check_mode: true
          changed_when: false
          failed_when: false
          when: node_online | length > 0

    - name: Check the storage and the VMs
      cairn.hci.verb:
        checks: [do_without_node]
        answers: {powered_off: "{{ powered_off | default(false, true) }}"}
      run_once: true
      register: _removal
