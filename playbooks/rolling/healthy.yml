---
- name: Wait until the storage is healthy
  ansible.builtin.import_tasks: await_ceph.yml
  vars:
    # A cluster on one server may have single copies, also when two more are just joining it.
    rolling_tolerated: [POOL_NO_REDUNDANCY]

- name: Fail if the storage is not healthy
  ansible.builtin.assert:
    that: rolling_ceph.ceph.healthy
    fail_msg: >-
      {{ inventory_hostname }}: Ceph is not healthy: {{ rolling_ceph.ceph.checks | join('; ') }}. Fix that and run this
      again; it continues here. If the network is the cause, add -e network_one_by_one=false, which changes all nodes at once.
    quiet: true
  when: ansible_facts.cairn_node.has_ceph

- name: Wait for the storage outside Ceph
  ansible.builtin.import_tasks: await_storage.yml
