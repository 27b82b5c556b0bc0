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
    # Without a majority, its start doesn't end.
    - name: Start etcd
      ansible.builtin.systemd_service:
        name: etcd.service
        state: started
        no_block: true
      when: not ansible_facts.cairn_node.has_ceph and ansible_facts.cairn_node.etcd.member is not none

    # Ceph's units start only three times in 30 minutes, however well they run.
    - name: Let Ceph's services start again
      ansible.builtin.command: systemctl reset-failed ceph-*
      changed_when: false
      when: ansible_facts.cairn_node.has_ceph

    - name: Start the monitors
      ansible.builtin.systemd_service:
        name: ceph-mon.target
        state: started
      when: ansible_facts.cairn_node.has_ceph

    - name: Start the Ceph managers
      ansible.builtin.systemd_service:
        name: ceph-mgr.target
        state: started
      when: ansible_facts.cairn_node.has_ceph

    - name: Start the storage VM
      ansible.builtin.systemd_service:
        name: cairn-storage-vm.service
        state: started
      when: inventory_hostname in _asked.with_storage_vm

    - name: Start the OSDs
      ansible.builtin.systemd_service:
        name: ceph-osd.target
        state: started
      when: ansible_facts.cairn_node.has_ceph

- name: Wait for the storage
  hosts: "{{ query('cairn.hci.decided', '_asked.monitor') }}"
  gather_facts: false
  tasks:
    - name: Wait for a majority of etcd
      cairn.hci.step:
        storage_info:
      register: start_etcd
      until: start_etcd.storage.answers | default(false)
      retries: 60
      delay: 5
      when: not ansible_facts.cairn_node.has_ceph

    - name: End the play if there is no Ceph
      ansible.builtin.meta: end_play
      when: not ansible_facts.cairn_node.has_ceph

    - name: Wait for the OSDs of the nodes that answer
      ansible.builtin.import_tasks: rolling/await_osds.yml
      vars:
        await_nodes: "{{ _asked.answering }}"
        await_speaker: "{{ inventory_hostname }}"

    - name: Clear the OSD flags
      cairn.hci.ceph_flag:
        flags: "{{ start_flags | cairn.hci.named({'state': 'absent'}) }}"
      vars:
        start_flags: [noout, norebalance, nobackfill, norecover, nodown, noup, noin, pause]

    - name: Wait until all data can be read and written
      cairn.hci.ceph_info:
      register: start_ceph
      until: start_ceph is succeeded and start_ceph.ceph.checks | select('match', 'PG_AVAILABILITY') | length == 0
      retries: 60
      delay: 5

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
    - name: Let Pacemaker start the VMs
      when: lookup('cairn.hci.checked', 'ha_enabled', strict=false)
      block:
        - name: Wait for the quorum
          cairn.hci.cluster_node_info:
            timeout: 300

        - name: Let Pacemaker start the VMs
          cairn.hci.cib:
            name: cairn-stopped
            state: absent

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
