---
# ansible-playbook playbooks/rolling_update.yml [-e leave_vms=true]
- name: Fail if only a part of the cluster is meant
  ansible.builtin.import_playbook: steps/everything.yml
  vars:
    instead: for one node, use drain.yml, update it, and use undrain.yml

- name: Wake the sleeping nodes
  ansible.builtin.import_playbook: steps/wake.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: rolling

- name: Mark the nodes to update
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    campaign: cairn-update
    # An interrupted run may be months old. Nodes that are up to date stay in service anyway.
    campaign_all: true
    rolling_storage_vm: &storage_vm >-
      {{ rolling_storage_vms | selectattr('vm_node', 'equalto', inventory_hostname) | map(attribute='inventory_hostname') | first }}
    rolling_storage_vms: &storage_vms "{{ groups['storage_vms'] | map('extract', hostvars) }}"
  tasks:
    - name: Check all nodes for updates, before the first one is changed
      ansible.builtin.import_tasks: rolling/ask_updates.yml

    - name: Start, or continue an interrupted run
      ansible.builtin.import_tasks: rolling/campaign.yml

- name: Update one node at a time
  hosts: nodes
  gather_facts: false
  serial: 1 # A node that fails or becomes unreachable ends the run, unless any_errors_fatal is set.
  vars:
    campaign: cairn-update
    speaker: "{{ _asked.speakers | reject('equalto', inventory_hostname) | first }}"
    rolling_mark: "{{ rolling_own.nodes[0].attributes[campaign] | default('') }}"
    rolling_storage_vm: *storage_vm
    rolling_storage_vms: *storage_vms
    rolling_storage_due: >-
      {{ inventory_hostname in _asked.with_storage_vm
         and (rolling_storage_pending is changed or rolling_storage_before.outdated.values() is any) }}
  tasks:
    - name: Check whether this node is already done
      cairn.hci.cluster_node_info:
        name: "{{ inventory_hostname }}"
      delegate_to: "{{ speaker }}"
      register: rolling_own

    # Hours may have passed since the first look.
    - name: Check for updates again
      ansible.builtin.import_tasks: rolling/ask_updates.yml
      when: rolling_mark | length > 0

    - name: Take the node out of service and update it
      when:
        - rolling_mark | length > 0
        - rolling_pending is changed or rolling_storage_due or rolling_outdated | length > 0
      vars:
        rolling_outdated: "{{ rolling_before.outdated.reboot + rolling_before.outdated.services }}"
      block:
        - name: Take the node out of service
          ansible.builtin.import_tasks: rolling/leave.yml

        - name: Update the packages
          ansible.builtin.apt:
            upgrade: dist

        - name: Update the storage VM
          ansible.builtin.include_tasks: rolling/update_storage_vm.yml
          when: rolling_storage_due

        - name: Find services that use files replaced by the update
          cairn.hci.outdated_info:
          register: rolling_after

        - name: Restart the services that use replaced files
          ansible.builtin.systemd_service:
            name: "{{ item }}"
            state: restarted
          loop: "{{ rolling_after.outdated.services }}"
          when: not rolling_after.outdated.reboot

        - name: Reboot the node if restarting services is not enough
          ansible.builtin.include_tasks: rolling/reboot.yml
          when: rolling_after.outdated.reboot | length > 0

    - name: Return the node to service
      ansible.builtin.import_tasks: rolling/rejoin.yml
      when: rolling_mark | length > 0
