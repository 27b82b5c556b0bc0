---
- name: Copy the inventory
  cairn.hci.config_file:
    path: "{{ manager_incoming }}"
    secret: "{{ manager_inventory.base64 }}"
    base64: true
    owner: cairn
  vars:
    ansible_pipelining: true

# This also removes the copy.
- name: Commit the inventory
  ansible.builtin.command:
    argv: "{{ 'runuser -u cairn -- python3 -m cairn.server.inventory.first' | split + manager_words }}"
  vars:
    manager_words: "{{ [manager_incoming, manager_person, manager_inventory.sha256] + manager_flags }}"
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
