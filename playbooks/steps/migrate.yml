---
# Carries out `migrate_wanted`, a list for the module migration.
- name: Record where the VMs run
  cairn.hci.settle:
    timeout: 0
  register: migrate_look

- name: Migrate the VMs
  block:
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
  always:
    # Only nodes with an older release leave them. There, a VM that is still on its way would be stopped and started again.
    - name: Clear the migration constraints
      cairn.hci.migration:
        migrations: "{{ migrate_wanted | map(attribute='name') | cairn.hci.named({'state': 'absent'}) }}"
      when: migrate_waited.settled.idle | default(false) and not migrate_waited.settled.service | default(false)
