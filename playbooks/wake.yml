---
# ansible-playbook playbooks/wake.yml
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: none
    cluster_lock: false # The schedule itself may have the lock.

- name: Wake the sleeping nodes
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  tasks:
    - name: Switch the nodes on, and wait until they can take VMs
      cairn.hci.step:
        awake_node:
          nodes: "{{ groups['nodes'] | cairn.hci.named }}"
      register: wake_done

    - name: Fail if a node has not come back earlier
      ansible.builtin.assert:
        that: wake_late | length == 0
        fail_msg: "{{ wake_late | join(', ') }} did not come back from its sleep; look at its BMC, and switch it on there."
        quiet: true
      vars:
        wake_late: "{{ wake_done.nodes | selectattr('late') | map(attribute='name') }}"
