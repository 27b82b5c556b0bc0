---
# ansible-playbook playbooks/cluster_start.yml [-e wait=60]
- name: Fail if Ansible has read only a part of the inventory
  ansible.builtin.import_playbook: steps/read.yml

- name: Wait for the nodes
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Wait for this node
      ansible.builtin.wait_for_connection:
        timeout: "{{ wait | default(300) | int(300) }}"
        sleep: 2
      # If enough nodes answer, the others start without it; otherwise the next play names it.
      failed_when: false

- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: cluster_start
    need_speaker: false

- name: Start the storage
  hosts: "{{ query('cairn.hci.decided', '_asked.answering') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Start the store
      ansible.builtin.import_tasks: store/part.yml
      vars: {store_part: start}

- name: Wait for the storage
  hosts: "{{ query('cairn.hci.decided', '_asked.monitor') }}"
  gather_facts: false
  tasks:
    - name: Wait for the store
      ansible.builtin.import_tasks: store/part.yml
      vars: {store_part: started}

- name: Start Pacemaker
  hosts: "{{ query('cairn.hci.decided', '_asked.answering') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Start Corosync and Pacemaker
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: started
      loop: "{{ ansible_facts.cairn_node.ha.services }}"

- name: Start the VMs
  hosts: "{{ query('cairn.hci.decided', '_asked.monitor') }}"
  gather_facts: false
  tasks:
    - name: Start the highly available VMs
      when: lookup('cairn.hci.checked', 'ha_enabled', strict=false)
      block:
        - name: Wait for the quorum
          cairn.hci.cluster_node_info:
            timeout: 300

        - name: Let the nodes start the VMs
          cairn.hci.step:
            vms_stopped: {stopped: false}

- name: Start the VMs that belong to one node
  hosts: "{{ query('cairn.hci.decided', '_asked.answering') }}"
  gather_facts: false
  tasks:
    - name: Start the VMs with autostart
      ansible.builtin.systemd_service:
        name: cairn-guests.service
        state: restarted
      changed_when: false

# Last, so that a VM that can't start keeps no other one off.
- name: Wait for the VMs
  hosts: "{{ query('cairn.hci.decided', '_asked.monitor') }}"
  gather_facts: false
  tasks:
    - name: Wait until the VMs run
      cairn.hci.settle:
        timeout: "{{ start_timeout | default(1800) | int(1800) }}"
      when: lookup('cairn.hci.checked', 'ha_enabled', strict=false)

- name: Show the cluster
  ansible.builtin.import_playbook: status.yml
