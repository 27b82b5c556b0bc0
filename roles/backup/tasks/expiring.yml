---
- name: Read how long backups and snapshots are kept now
  ansible.builtin.slurp:
    src: /etc/cairn/backup.json
  register: _backup_before
  failed_when: false # A new cluster has none.
  no_log: true

- name: Show which backups and snapshots would expire
  ansible.builtin.debug:
    msg: "{{ backup_expiring }}"
  vars:
    backup_expiring: "{{ _backup_before.content | b64decode | from_json | cairn.hci.expiring(cairn_plan.backup.vms) }}"
  when: _backup_before.content is defined and backup_expiring | length > 0
