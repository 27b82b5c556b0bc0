---
- name: Wait for started VMs
  hosts: "{{ ('vms' in groups) | ternary('vms', 'all:!all') }}"
  gather_facts: false
  tasks:
    - name: Wait for started VMs
      ansible.builtin.import_role:
        name: cairn.hci.verify
        tasks_from: vms
      tags: [vm, verify]
