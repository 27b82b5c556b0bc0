---
- name: Create a directory for the inventory
  ansible.builtin.tempfile:
    path: /var/tmp
    state: directory
    prefix: cairn-
  register: _manager_folder

- name: Commit the inventory of this run
  block:
    - name: Copy the inventory
      ansible.builtin.unarchive:
        src: "{{ manager_inventory.path }}"
        dest: "{{ _manager_folder.path }}"

    - name: Let the service read the inventory
      ansible.builtin.file:
        path: "{{ _manager_folder.path }}"
        owner: cairn
        recurse: true

    - name: Commit the inventory
      ansible.builtin.command:
        argv: "{{ 'runuser -u cairn -- python3 -m cairn.server.inventory.first' | split + manager_words }}"
      vars:
        manager_words: "{{ [_manager_folder.path, manager_person, manager_inventory.sha256] + manager_flags }}"
        manager_flags: "{{ manager_is_ahead | ternary(['undo'], []) + manager_applied | ternary(['applied'], []) }}"
        # This role also runs after a node has become unreachable, and in rotate_secrets.yml.
        manager_unverified: "{{ groups['nodes'] | map('extract', hostvars) | rejectattr('_verify_domains', 'defined') | length }}"
        manager_applied: "{{ 'all' in ansible_run_tags and not ansible_skip_tags and ansible_limit is undefined and manager_unverified == 0 }}"
      environment:
        PYTHONPATH: "{{ manager_collection }}/manager:{{ manager_collections }}"
      changed_when: true
      register: _manager_committed

    - name: Name the files that stay out of git
      ansible.builtin.debug:
        msg: "{{ (manager_unsent + _manager_committed.stdout_lines) | join('\n') }}"
      vars:
        manager_unsent: >-
          {{ manager_inventory.left_out | reject('search', 'cairn-recovery[.]vault')
             | map('regex_replace', '$', ' is larger than 1 MiB, binary or a private key, so the manager does not get it.') }}
      when: manager_unsent + _manager_committed.stdout_lines != []
  always:
    - name: Remove the copy
      ansible.builtin.file:
        path: "{{ _manager_folder.path }}"
        state: absent
