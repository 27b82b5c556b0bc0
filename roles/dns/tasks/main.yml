---
- name: Serve the names of VMs and nodes
  ansible.builtin.include_tasks: knot.yml
  when: cairn_plan.dns is not none

- name: Stop serving the DNS zone
  ansible.builtin.include_tasks: stop.yml
  when: cairn_plan.dns is none and '/etc/knot/cairn.zone' in cairn_node.files
