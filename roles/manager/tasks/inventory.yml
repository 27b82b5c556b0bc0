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
