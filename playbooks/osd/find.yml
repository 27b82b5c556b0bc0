---
# Imported by the playbooks for OSDs. Creates the groups `storage_speakers` (nodes that can run Ceph commands) and `osd_hosts`
# (hosts that run OSDs: nodes, or the storage VMs that have their disks).
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    need_speaker: false

- name: Find the OSDs
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  vars_files: [vars.yml]
  tasks:
    - name: Fail if no OSD is given
      ansible.builtin.assert:
        that: osd_words | length > 0 and osd_words | reject('match', '^[0-9]+$') | length == 0
        fail_msg: No OSD is given; pass its number, such as -e osd=3 or -e osd=3,4.
        quiet: true
      vars:
        osd_words: "{{ osd | default([]) | cairn.hci.comma_separated }}"
      run_once: true

    - name: Group the nodes that can run Ceph commands
      ansible.builtin.group_by:
        key: storage_speakers
      changed_when: false
      when: cairn_node is defined and cairn_node.ceph.mon_state in ['leader', 'peon']

    - name: Fail if no node can run Ceph commands
      ansible.builtin.assert:
        that: groups['storage_speakers'] | default([]) | length > 0
        fail_msg: >-
          Nothing was changed, because {{ "ceph_external leaves the OSDs to Ceph's administrator" if ceph_external | default({}, true)
          else 'no node with a monitor in quorum answers; see playbooks/status.yml' }}.
        quiet: true
      run_once: true

    - name: Group the nodes that run OSDs themselves
      ansible.builtin.group_by:
        key: osd_hosts
      changed_when: false
      when: cairn_node is defined and cairn_node.ceph.fsid is not none and inventory_hostname not in groups['with_storage_vm'] | default([])

- name: Find the storage VMs
  hosts: "{{ groups['storage_vms'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: Become root on the storage VM
      ansible.builtin.set_fact:
        ansible_become: true

    - name: Check whether the storage VM answers
      ansible.builtin.ping:
      ignore_unreachable: true
      register: osd_answer
      when: vm_node in groups['answering']

    - name: Group the storage VMs that run OSDs
      ansible.builtin.group_by:
        key: osd_hosts
      changed_when: false
      when: osd_answer.ping is defined

    - name: Copy the OSD options of its node
      ansible.builtin.import_tasks: ../storage_vm/options.yml
      when: osd_answer.ping is defined

- name: Get the state of the OSDs
  hosts: storage_speakers:osd_hosts
  gather_facts: false
  any_errors_fatal: true
  vars_files: [vars.yml]
  tasks:
    - name: Get the OSDs of the host
      cairn.hci.ceph_osd_daemon_info:
      register: osd_node
      when: inventory_hostname in groups['osd_hosts'] | default([])

    - name: Get the OSDs from the cluster's map
      cairn.hci.ceph_osd_map_info:
        id: "{{ osd_ids }}"
      delegate_to: "{{ groups['storage_speakers'][0] }}"
      run_once: true
      register: osd_map

    - name: Fail if an OSD does not exist
      ansible.builtin.assert:
        that: osd_unknown | length == 0
        fail_msg: "Nothing was changed: this cluster has no osd.{{ osd_unknown | join(', osd.') }}; see playbooks/status.yml."
        quiet: true
      vars:
        osd_nodes: "{{ ansible_play_hosts | map('extract', hostvars) | selectattr('osd_node.daemons', 'defined') }}"
        osd_remains: "{{ osd_nodes | map(attribute='osd_node') | map(attribute='daemons') | flatten | map(attribute='id') }}"
        osd_unknown: "{{ osd_ids | difference(osd_map.osds | map(attribute='id')) | difference(osd_remains) }}"
      run_once: true
