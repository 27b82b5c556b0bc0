---
- name: Create root's folder for SSH
  ansible.builtin.file:
    path: /root/.ssh
    state: directory
    mode: "0700"

- name: Let a key log in as root
  ansible.builtin.lineinfile:
    path: /root/.ssh/authorized_keys
    line: "{{ item }}"
    create: true
    mode: "0600"
  loop: "{{ base_ssh_keys }}"
  loop_control:
    label: "{{ item.split() | last }}"
