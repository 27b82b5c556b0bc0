---
- name: Create the manager's SSH key and certificate
  ansible.builtin.import_tasks: keys.yml

# A run on the manager would remove the files that it runs from.
- name: Install the collection
  ansible.builtin.include_tasks: collection.yml
  when:
    - _manager_is_here is not defined
    - manager_digests['/etc/cairn/collection'] | default('') != (manager_digest_key ~ manager_archive.sha256) | hash('sha256')

- name: Configure the manager
  cairn.hci.config_file:
    files: "{{ manager_files + manager_acme_file }}"
  # With pipelining, no key is written to a file on the controller.
  vars:
    ansible_pipelining: true
  notify: Restart the manager

- name: Configure who may use the manager, and how it reaches the nodes
  cairn.hci.config_file:
    files: >-
      {{ manager_access_files + manager_has_users | ternary(manager_users_file, []) + manager_compares | ternary(manager_people_file, [])
         + manager_git_file + manager_ldap_file + manager_vault_file }}
  vars:
    ansible_pipelining: true
  notify: Reload SSH

- name: Create the first user
  ansible.builtin.include_tasks: user.yml
  when: not manager_has_users and '/etc/cairn/first-password' not in cairn_node.files
