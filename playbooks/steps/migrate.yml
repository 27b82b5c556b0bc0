---
# Carries out `migrate_wanted`, a list for the module migration.
- name: Record where the VMs run
  cairn.hci.settle:
    timeout: 0
  register: migrate_look

- name: Start the live migrations
  cairn.hci.migration:
    migrations: "{{ migrate_wanted }}"
    cancel_on_exit: true

- name: Wait for the live migrations
  cairn.hci.settle:
    before: "{{ migrate_look.settled }}"
    timeout: "{{ migrate_timeout | default(3600) | int(3600) or 1 }}"
    live: true
    vms: "{{ migrate_wanted | map(attribute='name') }}"
  register: migrate_waited
