---
# Ansible and the manager read it. The originals are in the seeds.
- name: Write the copy of the addresses
  cairn.hci.config_file:
    files:
      - "{{ {'path': '/etc/cairn/addresses.json'} | combine(_vm_addresses) }}"
  vars:
    _vm_addresses: "{{ {'content': cairn_plan.leases.vms | to_json(sort_keys=true)} if cairn_plan.leases.vms | default({}) else {'state': 'absent'} }}"
