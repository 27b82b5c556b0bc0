---
# All nodes finish a step before the next one begins, so they trust each other all the time. _etcd_replace_before spares a new authority.
- name: Replace the certificates of etcd, and their authority
  ansible.builtin.include_tasks: certificates.yml
  loop: [announce, sign, finish]
  loop_control:
    loop_var: _etcd_replace
