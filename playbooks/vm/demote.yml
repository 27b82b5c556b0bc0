---
# ansible-playbook playbooks/vm/demote.yml -e vms=web1,web2
# Then run promote.yml with the inventory of the second cluster.
- name: Give VMs to the second cluster
  import_playbook: mirror/give_away.yml
  vars:
    mirror_discard: false
