---
- name: Copy the files to the node
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: "{{ import_folder }}/{{ item | basename }}"
    mode: "0600"
  loop: "{{ import_machine | cairn.hci.import_files }}"
