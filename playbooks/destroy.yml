---
- name: Fail if only a part of the cluster is meant
  ansible.builtin.import_playbook: steps/everything.yml
  vars:
    instead: use remove_node.yml for one node, and set vm_state to absent for one VM

- name: Fail if the run would leave out nodes
  ansible.builtin.import_playbook: steps/whole.yml

- name: Wake the sleeping nodes
  ansible.builtin.import_playbook: steps/wake.yml

- name: Ask for confirmation
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  vars:
    # A later cluster on the same nodes has another ID. If nothing is left of Ceph, the ID lasts until a node restarts.
    # So does it with an external Ceph, whose ID other clusters share.
    destroy_fsids: >-
      {{ ansible_play_hosts | map('extract', hostvars, ['cairn_node', 'ceph']) | rejectattr('external') | map(attribute='fsid') | select | unique }}
    destroy_boots: "{{ ansible_play_hosts | sort | map('extract', hostvars) | map(attribute='cairn_node.boot_id') | join }}"
    destroy_id: "{{ destroy_fsids | map('split', '-') | map('first') | join('+') or (destroy_boots | hash('sha256'))[:8] }}"
    destroy_word: "{{ destroy_cluster | default(destroy_answer.user_input | default('')) | trim }}"
  tasks:
    - name: Fail if this run would destroy itself
      ansible.builtin.assert:
        that: _manager_is_here is not defined or groups['manager'] | default([]) | intersect(groups['vms'] | default([])) | length == 0
        fail_msg: >-
          Nothing was changed, because the manager is a VM, which would be gone before the rest. Run destroy.yml from a machine outside the
          cluster, with a clone of the inventory.
        quiet: true
      run_once: true

    - name: Get the state of the node
      cairn.hci.node_info:
        lock: "{{ cluster_lock | default(true) | string | default(true, true) | bool }}"

    - name: Protect the servers of an external Ceph cluster
      ansible.builtin.import_tasks: node/not_theirs.yml

    - name: Ask for the cluster's ID
      ansible.builtin.pause:
        prompt: >-
          This erases every VM and every disk of cluster {{ destroy_id }} (inventory {{ inventory_dir | basename }}).
          {{ 'Its pools in the external Ceph cluster stay as they are.' if cairn_node.ceph.external else '' }}
          Type {{ destroy_id }} to continue
      run_once: true
      register: destroy_answer
      when: destroy_cluster is not defined

    - name: Check the ID, and that all VMs are in the inventory
      ansible.builtin.assert:
        that:
          - destroy_word == destroy_id
          - destroy_unknown | length == 0
        fail_msg: >-
          Nothing was changed: the cluster's ID is {{ destroy_id }}, and you typed {{ destroy_word or 'nothing' }}; VMs that
          aren't in the inventory and must be removed first: {{ destroy_unknown | join(', ') or 'none' }}.
        quiet: true
      vars:
        destroy_unknown: "{{ cairn_node.domains | map(attribute='name') | difference(groups['vms'] | default([])) }}"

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
      when: cairn_node.ha.running
      # If this fails, Pacemaker shuts down the guests itself when it stops, which only takes longer.
      failed_when: false

    - name: Remove the cluster from the node
      ansible.builtin.import_tasks: node/erase.yml
