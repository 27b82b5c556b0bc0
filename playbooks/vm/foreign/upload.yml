---
- name: Get the sizes of the files
  ansible.builtin.stat:
    path: "{{ item }}"
    follow: true
    get_checksum: false
  loop: "{{ import_machine | cairn.hci.import_files }}"
  delegate_to: localhost
  vars: {ansible_become: false}
  register: import_sizes

- name: Find the files that an earlier attempt has copied
  ansible.builtin.find:
    paths: "{{ import_folder }}"
    hidden: true
  register: import_there

- name: Check the free space on the node
  ansible.builtin.include_tasks: room.yml
  vars:
    import_copied: "{{ import_there.files | map(attribute='size') | list }}"
    import_bytes: "{{ import_sizes.results | map(attribute='stat.size') | reject('in', import_copied) | sum }}"

- name: Copy the files to the node
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: "{{ import_folder }}/{{ item | basename }}"
    mode: "0600"
  loop: "{{ import_machine | cairn.hci.import_files }}"
