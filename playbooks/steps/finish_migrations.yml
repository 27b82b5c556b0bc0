---
# Finishes what an interrupted migrate.yml has left.
- name: Record where the VMs run
  cairn.hci.settle:
    timeout: 0
  register: migrate_look

- name: Wait for migrations that are under way
  cairn.hci.settle:
    before: "{{ migrate_look.settled }}"
    timeout: "{{ migrate_timeout | default(3600) | int(3600) or 1 }}"

# Only nodes with an older release leave them. Otherwise, this would cancel what somebody has just asked for.
- name: Clear their constraints
  cairn.hci.migration:
    migrations: "{{ migrate_look.settled.vms | list | cairn.hci.named({'state': 'absent'}) }}"
  when: not migrate_look.settled.service | default(false)
