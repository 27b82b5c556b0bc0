---
- name: Create a private directory for the images
  ansible.builtin.file:
    path: /var/tmp/cairn.hci
    state: directory
    mode: "0700"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true

- name: Copy the images
  ansible.builtin.copy:
    src: "{{ item.source }}"
    dest: "{{ item.path }}"
    mode: "0600"
  loop: "{{ cairn_plan.uploads }}"
  loop_control:
    label: "{{ item.path }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
