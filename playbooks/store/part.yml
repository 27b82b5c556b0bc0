---
# Runs the store's part of a procedure, which `store_part` names. Static imports, so that a missing file fails before the first task.
- name: Do Ceph's part
  ansible.builtin.import_tasks: ceph/{{ store_part }}.yml
  when: ansible_facts.cairn_node.has_ceph

- name: Do etcd's part
  ansible.builtin.import_tasks: etcd/{{ store_part if store_part in ['start', 'started', 'can_leave', 'left', 'remove'] else 'nothing' }}.yml
  when: not ansible_facts.cairn_node.has_ceph
