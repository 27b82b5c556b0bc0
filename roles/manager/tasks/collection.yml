---
- name: Remove the old collection
  ansible.builtin.file:
    path: "{{ manager_collection }}"
    state: absent
  # It would list all files.
  diff: false

- name: Create the collection's directory
  ansible.builtin.file:
    path: "{{ manager_collection }}"
    state: directory
    mode: "0755"
  register: _manager_directory

# The rest can't be predicted without the directory and the service's user.
- name: End the check of a new manager
  ansible.builtin.meta: end_host
  when: ansible_check_mode and _manager_directory is changed

- name: Unpack the collection
  ansible.builtin.unarchive:
    src: "{{ manager_archive.path }}"
    dest: "{{ manager_collection }}"
    owner: root
    group: root
    # Python recognizes by its time that a file is new.
    extra_opts: [--touch]
  notify: Restart the manager

# The service can't write there, so it would compile the code at each start and for each playbook.
- name: Compile the collection
  ansible.builtin.command:
    argv: [python3, -m, compileall, -q, "{{ manager_collection }}/manager", "{{ manager_collection }}/plugins"]
  changed_when: true
