---
- name: Wait for started VMs
  hosts: "{{ [] if ansible_check_mode else query('cairn.hci.decided', 'started') }}" # Even a skipped task takes minutes with 1,000 hosts.
  gather_facts: false
  tasks:
    - name: Wait for started VMs
      ansible.builtin.import_role:
        name: cairn.hci.verify
        tasks_from: vms
      tags: [vm, verify]
