---
- name: Serve others
  ansible.builtin.include_tasks: "{{ (ansible_play_hosts is superset(cairn_plan.services.servers)) | ternary('serve.yml', 'limited.yml') }}"
  when: cairn_plan.services is not none
