---
# Before a node goes down: check that nothing else is wrong, move its VMs away, and keep Ceph from replacing its OSDs.
- name: Wait until the storage is healthy
  ansible.builtin.import_tasks: await_ceph.yml

- name: Get the nodes of the cluster
  cairn.hci.cluster_node_info:
  delegate_to: "{{ speaker }}"
  register: rolling_nodes

- name: Fail if the storage is not healthy or a node is offline
  ansible.builtin.assert:
    that: rolling_healthy and rolling_away | length == 0
    fail_msg: >-
      {{ inventory_hostname }} was left alone:
      {{ (([] if rolling_healthy else rolling_ceph.ceph.checks) + rolling_away) | join('; ') }}.
      Fix that and run this again; it continues here.
    quiet: true
  vars:
    rolling_healthy: "{{ not ansible_facts.cairn_node.has_ceph or rolling_ceph.ceph.healthy }}"
    rolling_away: >-
      {{ rolling_nodes.nodes | rejectattr('online') | map(attribute='name') | difference(rolling_may_be_offline | default([]))
         | map('regex_replace', '$', ' is offline') }}

# A VM only migrates while both its copies are current.
- name: Wait for the storage outside Ceph
  ansible.builtin.import_tasks: await_storage.yml

- name: Wait until every VM runs
  cairn.hci.settle:
    nodes: ["{{ inventory_hostname }}"]
    timeout: "{{ rolling_timeout | default(3600) | int(3600) or 1 }}"
  delegate_to: "{{ speaker }}"
  register: rolling_look

- name: Drain the node
  cairn.hci.cluster_node:
    name: "{{ inventory_hostname }}"
    availability: drained
    leave_domains: "{{ rolling_stays_up | default(false) or leave_vms | default(false, true) | bool }}"
    storage_vms: "{{ groups['storage_vms'] | default([]) }}"
    cancel_on_exit: true
  delegate_to: "{{ speaker }}"

- name: Wait until the node is empty
  cairn.hci.settle:
    before: "{{ rolling_look.settled }}"
    live: true
    nodes: ["{{ inventory_hostname }}"]
    empty: ["{{ inventory_hostname }}"]
    timeout: "{{ rolling_timeout | default(3600) | int(3600) or 1 }}"
  delegate_to: "{{ speaker }}"

- name: Wait until the storage is healthy again
  ansible.builtin.import_tasks: await_ceph.yml

- name: Fail if the storage is not healthy any more
  ansible.builtin.assert:
    that: rolling_ceph.ceph.healthy
    fail_msg: >-
      {{ inventory_hostname }} was drained, but not stopped: {{ rolling_ceph.ceph.checks | join('; ') }}.
      Fix that and run this again; it continues here.
    quiet: true
  when: ansible_facts.cairn_node.has_ceph

- name: Wait for the storage outside Ceph again
  ansible.builtin.import_tasks: await_storage.yml

- name: Set noout for the node
  cairn.hci.ceph_flag:
    name: noout
    node: "{{ inventory_hostname }}"
  delegate_to: "{{ speaker }}"
  when: ansible_facts.cairn_node.has_ceph
