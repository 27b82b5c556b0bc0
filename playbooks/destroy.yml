---
- name: Fail if only a part of the cluster is meant
  ansible.builtin.import_playbook: steps/everything.yml
  vars:
    instead: use remove_node.yml for one node, and set vm_state to absent for one VM

- name: Wake the sleeping nodes
  ansible.builtin.import_playbook: steps/wake.yml

- name: Ask for confirmation
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Get the state of the node
      cairn.hci.node_info:
        lock: "{{ cluster_lock | default(true) | string | default(true, true) | bool }}"

    - name: Check that the nodes may be erased
      cairn.hci.verb:
        checks: [destroy]
      run_once: true
      register: _destroy

    - name: Ask for the cluster's ID
      ansible.builtin.pause:
        prompt: >-
          This erases every VM and every disk of cluster {{ _destroy.id }} (inventory {{ inventory_dir | basename }}).
          {{ 'Its pools in the external Ceph cluster stay as they are.' if ansible_facts.cairn_node.ceph.external else '' }}
          {{ 'The data in storage_pools stays on their disks, shares and LUNs.' if storage_pools | default(none) is mapping else '' }}
          Type {{ _destroy.id }} to continue
      run_once: true
      register: destroy_answer
      when: destroy_cluster is not defined

    - name: Check the ID, and that all VMs are in the inventory
      cairn.hci.verb:
        checks: [confirm_destroy]
      run_once: true

- name: Remove the VMs and the storage
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Put Pacemaker into maintenance mode
      cairn.hci.cib:
        name: cairn-destroy
        section: crm_config
        xml: >-
          <cluster_property_set id="cairn-destroy"><nvpair id="cairn-destroy-1" name="maintenance-mode" value="true"/></cluster_property_set>
        timeout: 30
      run_once: true
      when: ansible_facts.cairn_node.ha.running
      # If this fails, Pacemaker shuts down the guests itself when it stops, which only takes longer.
      failed_when: false

    - name: Remove the cluster from the node
      ansible.builtin.import_tasks: node/erase.yml
