---
- name: Wait until the storage is healthy
  ansible.builtin.import_tasks: ../store/part.yml
  vars:
    store_part: healthy
    # A cluster on one server may have single copies, also when two more are just joining it.
    rolling_tolerated: [POOL_NO_REDUNDANCY]
    rolling_unwell: ": Ceph is not healthy"
    rolling_hint: " If the network is the cause, add -e network_one_by_one=false, which changes all nodes at once."

- name: Wait for the storage outside Ceph
  ansible.builtin.import_tasks: await_storage.yml
