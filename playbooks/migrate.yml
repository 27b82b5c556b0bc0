---
# ansible-playbook playbooks/migrate.yml -e vms=web1,web2 [-e to=node3]
#
# Deprecated, with no date of removal: use playbooks/vm/migrate.yml.
- name: Migrate VMs (deprecated name of cairn.hci.vm.migrate)
  import_playbook: vm/migrate.yml
  vars:
    _need_groups: true # As in 0.1.
