---
# Not a fact of the module: Ansible copies those several times for each host and task, and the plan grows with the cluster.
- name: Give the plan to all nodes
  ansible.builtin.set_fact:
    cairn_plan: "{{ _preflight_planned.cairn_plan }}"
  run_once: true
