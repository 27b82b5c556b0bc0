---
- name: Check that no VM still needs the repository
  ansible.builtin.include_tasks: try.yml
  when: "'cairn-restore.socket' in backup_unwanted and '/etc/cairn/backup.json' in cairn_node.files"

- name: Remove units that the inventory no longer needs
  ansible.builtin.include_tasks: remove.yml
  when: backup_unwanted | length > 0

- name: Install the programs
  ansible.builtin.import_tasks: install.yml
  when: cairn_plan.backup is not none
