---
# Before a node goes down: check that nothing else is wrong, move its VMs away, and keep Ceph from replacing its OSDs.
- name: Wait until the storage is healthy
  ansible.builtin.import_tasks: ../store/part.yml
  vars: {store_part: healthy}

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
    rolling_healthy: "{{ rolling_ceph is skipped or rolling_ceph.ceph.healthy }}"
    rolling_away: >-
      {{ rolling_nodes.nodes | rejectattr('online') | map(attribute='name') | difference(rolling_may_be_offline | default([]))
         | map('regex_replace', '$', ' is offline') }}

# A VM only migrates while both its copies are current.
- name: Wait for the storage outside Ceph
  ansible.builtin.import_tasks: await_storage.yml

- name: Move the VMs away
  ansible.builtin.import_tasks: ../node/empty.yml
  vars:
    drain_names: ["{{ inventory_hostname }}"]
    _drain_leaves: "{{ rolling_stays_up | default(false) or leave_vms | default(false, true) | bool }}"
    _drain_seconds: "{{ rolling_timeout | default(3600) | int(3600) or 1 }}"
    _drain_live: true
  delegate_to: "{{ speaker }}"

- name: Wait until the storage is healthy again
  ansible.builtin.import_tasks: ../store/part.yml
  vars: {store_part: healthy, rolling_unwell: " was drained, but not stopped"}

- name: Wait for the storage outside Ceph again
  ansible.builtin.import_tasks: await_storage.yml

- name: Let the store wait for the node
  ansible.builtin.import_tasks: ../store/part.yml
  vars: {store_part: away}
  delegate_to: "{{ speaker }}"
