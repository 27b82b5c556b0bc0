---
# After a node is up again: wait for its data, and move its VMs back.

# When a remote node has shut down, Pacemaker only connects to it at its next decision, which may be 15 minutes away.
- name: Let Pacemaker connect to a remote node
  ansible.builtin.command: crm_attribute --name last-lrm-refresh --update {{ now().timestamp() | int }}
  delegate_to: "{{ speaker }}"
  changed_when: false
  when: ansible_facts.cairn_node.ha.remote | default(false)

- name: Wait until the node is in the cluster again
  cairn.hci.cluster_node_info:
    name: "{{ inventory_hostname }}"
  delegate_to: "{{ speaker }}"
  register: rolling_node
  until: rolling_node.nodes is defined and rolling_node.nodes[0].online
  retries: 120
  delay: 5

- name: Wait until the storage is healthy
  ansible.builtin.import_tasks: await_ceph.yml

- name: Fail if the storage is not healthy
  ansible.builtin.assert:
    that: rolling_ceph.ceph.healthy
    fail_msg: >-
      {{ inventory_hostname }} is up again, but Ceph is not healthy: {{ rolling_ceph.ceph.checks | join('; ') }}. Fix that and run this
      again; it continues here.
    quiet: true
  when: ansible_facts.cairn_node.has_ceph

- name: Wait for the storage outside Ceph
  ansible.builtin.import_tasks: await_storage.yml

- name: Record where the VMs run
  cairn.hci.settle:
    timeout: 0
  delegate_to: "{{ speaker }}"
  register: rolling_look

- name: Move the VMs back
  cairn.hci.cluster_node:
    name: "{{ inventory_hostname }}"
    availability: returning
    cancel_on_exit: true
  delegate_to: "{{ speaker }}"

- name: Wait until the VMs are back
  cairn.hci.settle:
    before: "{{ rolling_look.settled }}"
    live: true
    nodes: ["{{ inventory_hostname }}"]
    timeout: "{{ rolling_timeout | default(3600) | int(3600) or 1 }}"
  delegate_to: "{{ speaker }}"

- name: Clear noout for the node
  cairn.hci.ceph_flag:
    name: noout
    node: "{{ inventory_hostname }}"
    state: absent
  delegate_to: "{{ speaker }}"
  when: ansible_facts.cairn_node.has_ceph

- name: Record that this node is done
  cairn.hci.cluster_node:
    name: "{{ inventory_hostname }}"
    availability: active
    attributes: "{{ {campaign: ''} }}"
  delegate_to: "{{ speaker }}"
