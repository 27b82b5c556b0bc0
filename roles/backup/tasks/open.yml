---
# One after the other, because the first one may have to create it. The next task reports a failure.
- name: Open the repository
  ansible.builtin.command: /usr/local/sbin/cairn-backup repository
  register: _backup_opened
  changed_when: false
  throttle: 1
  failed_when: false

- name: Fail if a node can't use the repository
  ansible.builtin.assert:
    that: _backup_opened.rc == 0
    fail_msg: "{{ _backup_opened.stderr }}"
    quiet: true

- name: Fail if the nodes don't have the same repository
  ansible.builtin.assert:
    that: backup_ids | length < 2
    fail_msg: >-
      backup_repository: {{ lookup('cairn.hci.checked', 'backup_repository') }} is another folder on each node;
      mount the same file system there on all of them, or use
      nfs:HOST:/PATH.
    quiet: true

# Otherwise, the next run would try again.
- name: Record that the repository works
  cairn.hci.config_file:
    path: /etc/cairn/backup.opened
    secret: "{{ backup_access }}"
  vars:
    ansible_pipelining: true
