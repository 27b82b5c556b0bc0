---
# ansible-playbook playbooks/replace_node.yml -e node=node2
# The node is a new server with the name of the old one, or a member whose storage address changes.
# Servers that were lost together are replaced together: -e node=node3,node4
- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: steps/inventory.yml

- name: Wake the sleeping nodes
  ansible.builtin.import_playbook: steps/wake.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: none
    need_speaker: false

# Before any change: once the node has left, a mistake in the inventory would keep it out.
- name: Check the inventory and the nodes
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [node/vars.yml]
  tasks:
    - name: Check the node to replace
      cairn.hci.verb:
        checks: [replace_node]
      run_once: true
      register: _replace

    - name: Check the inventory and the nodes
      ansible.builtin.import_role:
        name: cairn.hci.preflight
        rolespec_validate: false
      vars:
        _preflight_repairing: true
        # Only one member at a time may leave to change its address.
        _preflight_moving: "{{ node_names if node_names | length == 1 else [] }}"
        _preflight_installing: true

- name: Remove the OSDs that have gone with the old server
  hosts: "{{ query('cairn.hci.decided', '_replace.speaker') }}"
  gather_facts: false
  tasks:
    - name: Remove the OSDs that have gone with the old server
      ansible.builtin.import_tasks: store/part.yml
      vars: {store_part: replaced}
      when: ansible_facts.cairn_node.ceph.external is none

- name: Let the node leave if its storage address changes
  hosts: "{{ query('cairn.hci.decided', '_replace.moving') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    speaker: "{{ _replace.speaker }}"
  tasks:
    - name: Let the node leave the cluster, but keep its disks
      ansible.builtin.import_tasks: node/leave.yml

- name: Let the node join the cluster
  ansible.builtin.import_playbook: site.yml
  vars:
    _preflight_repairing: true
    _site_is_a_step: true
    _verify_ignored: [OBJECT_MISPLACED, OSD_FLAGS, OSDMAP_FLAGS, PG_DEGRADED]

- name: Return the node to service
  hosts: "{{ query('cairn.hci.decided', '_replace.replaced') }}"
  gather_facts: false
  serial: 1
  vars:
    campaign: cairn-replace
    speaker: "{{ _replace.speaker }}"
  tasks:
    - name: End the play in check mode
      ansible.builtin.meta: end_play
      when: ansible_check_mode

    - name: Wait until all data has its copies
      cairn.hci.ceph_settle:
        ignore: [OSD_FLAGS, OSDMAP_FLAGS]
        wait: "{{ osd_timeout | default(86400) | int(86400) }}"
      delegate_to: "{{ speaker }}"
      when: cairn_plan.ceph is not none and cairn_plan.ceph.external is not defined

    # Its facts are from before it joined.
    - name: Get the state of the node
      cairn.hci.node_info:
      when: cairn_plan.ceph is none

    - name: Wait until the volumes of the node have their copies
      ansible.builtin.import_tasks: rolling/await_storage.yml
      vars:
        rolling_timeout: "{{ osd_timeout | default(86400) | int(86400) }}"

    - name: Return the node to service
      ansible.builtin.include_tasks: rolling/rejoin.yml
      when: cairn_plan.ha is not none
