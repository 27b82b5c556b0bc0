---
# One after the other, because the first one may have to create it. The next task reports a failure.
- name: Try the new settings of the repository
  ansible.builtin.command:
    argv: [/usr/local/sbin/cairn-backup, repository, --try]
    stdin: "{{ backup_trial | to_json }}"
  vars:
    ansible_pipelining: true
  no_log: true
  register: _backup_opened
  changed_when: false
  check_mode: false
  throttle: 1
  failed_when: false

# No node gets settings that another one can't use.
- name: Fail if a node can't use the new settings
  ansible.builtin.assert:
    that: _backup_opened.rc | default(1) == 0
    fail_msg: "{{ _backup_opened.stderr | default(_backup_opened.msg, true) }} No settings for backups were changed."
    quiet: true
  any_errors_fatal: true

- name: Fail if the nodes don't have the same repository
  ansible.builtin.assert:
    that: backup_ids | length < 2
    fail_msg: >-
      backup_repository: {{ lookup('cairn.hci.checked', 'backup_repository') }} is another folder on each node;
      mount the same file system there on all of them, or use
      nfs:HOST:/PATH.
    quiet: true
