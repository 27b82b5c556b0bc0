---
# ansible-playbook playbooks/remove_node.yml -e node=node4 [-e powered_off=true]
- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: steps/inventory.yml

- name: Wake the sleeping nodes
  ansible.builtin.import_playbook: steps/wake.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: none
    need_speaker: false
    need_images: true # For the disks in its local pools.

- name: Check that the cluster can do without the node
  ansible.builtin.import_playbook: node/check_removal.yml

- name: Move the VMs away
  hosts: "{{ query('cairn.hci.decided', '_removal.speaker') }}"
  gather_facts: false
  vars_files: [node/vars.yml]
  tasks:
    - name: Move the VMs away
      ansible.builtin.import_tasks: node/empty.yml
      vars: {drain_names: "{{ node_online }}"}
      when: node_online | length > 0

- name: Move the data away and remove the OSDs
  ansible.builtin.import_playbook: remove_osd.yml
  vars:
    osd: "{{ query('cairn.hci.decided', '_removal.osds') }}"
  when: osd | length > 0

# Before another node gets a monitor: together with a dead one, a new one that can't join would cost the quorum.
- name: Remove the node from the storage
  hosts: "{{ query('cairn.hci.decided', '_removal.speaker') }}"
  gather_facts: false
  vars_files: [node/vars.yml]
  tasks:
    - name: Remove the node from the store
      ansible.builtin.import_tasks: store/part.yml
      vars: {store_part: remove}

    - name: Remove the node's certificate
      cairn.hci.tls_certificate:
        certificates: "{{ node_names | cairn.hci.named({'state': 'absent'}) }}"

- name: Remove the cluster from the node
  hosts: "{{ query('cairn.hci.decided', '_removal.departing') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Get the state of the node
      cairn.hci.node_info:

    - name: Remove the cluster from the node
      ansible.builtin.import_tasks: node/erase.yml

- name: Remove the node from the configuration of the others
  hosts: "{{ query('cairn.hci.decided', '_removal.staying') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [node/vars.yml]
  pre_tasks:
    - name: Plan the cluster without the node
      ansible.builtin.import_role:
        name: cairn.hci.preflight
        rolespec_validate: false
      vars:
        _preflight_leaving: "{{ node_names }}"

    - name: Remove the node's BMC password
      ansible.builtin.file:
        path: /etc/pacemaker/cairn/bmc-{{ item }}
        state: absent
      loop: "{{ node_names }}"

    - name: Remove the node from OVN
      ansible.builtin.include_role:
        name: cairn.hci.ovn
        tasks_from: forget
      vars:
        ovn_lost: "{{ ansible_facts.cairn_node.hosts | dict2items | selectattr('key', 'in', node_names) | items2dict }}"
      # Check mode has not stopped it.
      when: cairn_plan.ovn is not none and not ansible_check_mode
  roles:
    - cairn.hci.base
    - cairn.hci.network
  # Not among the roles: Ansible evaluates delegate_to even in a task that it skips.
  tasks:
    - name: Run the other roles that know the nodes
      ansible.builtin.include_role:
        name: cairn.hci.{{ node_role }}
        rolespec_validate: false # The role preflight has checked the variables.
      loop: "{{ ['etcd' if cairn_plan.ceph is none else 'ceph', 'libvirt', 'ovn', 'pools'] + ([] if cairn_plan.ha is none else ['ha']) }}"
      loop_control: {loop_var: node_role}

- name: Remove the node from Pacemaker
  hosts: "{{ query('cairn.hci.decided', '_removal.speaker') }}"
  gather_facts: false
  vars_files: [node/vars.yml]
  tasks:
    - name: Remove the node from Pacemaker
      cairn.hci.cluster_node:
        nodes: "{{ node_names | cairn.hci.named({'state': 'absent'}) }}"
      # Check mode has not stopped it.
      when: cairn_plan.ha is not none and not ansible_check_mode

# Last, because something else that is wrong must not leave half a node behind.
- name: Plan the VMs without the node, and verify the cluster
  hosts: "{{ query('cairn.hci.decided', '_removal.staying') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [node/vars.yml]
  vars:
    _powered_vms: [] # A VM that somebody has shut down stays off.
  roles:
    # Only now, because VMs keep a CPU that suits the node as long as Pacemaker knows it.
    - role: cairn.hci.vm
      _vm_predicts: "{{ ansible_check_mode }}"
    - cairn.hci.services
    - cairn.hci.verify
  post_tasks:
    - name: Show what is left to do
      ansible.builtin.debug:
        msg: >-
          {{ node_names | join(', ') }} has left the cluster. Delete it from the inventory, because site.yml would add it again, and switch it
          off, because new nodes may get its address.
          {{ "A dead node still has the cluster's keys on its disks; destroy those, or run playbooks/rotate_secrets.yml."
             if node_names | difference(query('cairn.hci.decided', '_removal.departing')) | length > 0 else '' }}
          {{ 'If it was fenced, that address is still blocklisted; see docs/handbook/setup/external-ceph.md.'
             if ansible_facts.cairn_node.ceph.external else '' }}
      run_once: true
      when: not ansible_check_mode

# After everything else, because the manager itself may be running this, and may have to run it again.
- name: Lock the manager out of the node
  hosts: "{{ query('cairn.hci.decided', '_removal.departing') }}"
  gather_facts: false
  tasks:
    - name: Remove the manager's SSH key
      ansible.builtin.import_tasks: node/lock_out.yml
