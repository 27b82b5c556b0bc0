---
# ansible-playbook playbooks/vm/resync.yml -e vms=web1,web2
- name: Make the disks copies again
  import_playbook: mirror/give_away.yml
  vars:
    mirror_discard: true
