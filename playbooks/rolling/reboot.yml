---
# The cluster starts no VM on a drained node, but somebody may have started one that belongs to this node alone.
- name: Check that the node is still empty
  # Check mode has moved nothing, and an upgrade also reboots storage VMs with this file.
  when: not ansible_check_mode and upgrade_system | default(inventory_hostname) == inventory_hostname
  block:
    - name: Get the VMs of the node
      cairn.hci.health_info:
        node: true
      register: rolling_glance

    - name: Fail if the node has got a VM
      cairn.hci.verb:
        checks: [still_empty]
        answers:
          may_stay: "{{ leave_vms | default(false, true) | bool }}"

- name: Reboot the node
  block:
    - name: Reboot the node
      ansible.builtin.reboot:
        reboot_timeout: "{{ rolling_timeout | default(3600) | int(3600) }}"
  rescue:
    # It may never come back.
    - name: Let the store copy the data of the node to others
      ansible.builtin.import_tasks: ../store/part.yml
      vars: {store_part: release}
      delegate_to: "{{ speaker }}"

    - name: Fail because the node has not come back
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }} has not come back from its
          reboot{{ ', so Ceph copies its data to other nodes if it can' if store_released is not skipped else '' }}.
          Start the node and run this again, which continues here; or run playbooks/remove_node.yml if it is lost.
