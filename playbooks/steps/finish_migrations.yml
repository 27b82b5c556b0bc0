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
