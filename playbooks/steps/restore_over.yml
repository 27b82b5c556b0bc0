---
- name: Check that the backup can be restored
  cairn.hci.restored_vm: &restore
    name: "{{ over }}"
    point: "{{ restore_from.id }}"
    over: true
  check_mode: true

- name: Shut the VM down
  cairn.hci.vm_power:
    name: "{{ over }}"
    power: stopped
    shutdown_timeout: "{{ [over] | cairn.hci.shutdown_timeout(hostvars) }}"
    nodes: "{{ groups['nodes'] }}"
    storage_vms: "{{ groups['storage_vms'] | default([]) }}"

- name: Move the old disks to the trash, and restore those of the backup
  cairn.hci.restored_vm:
    <<: *restore

- name: Start the VM
  cairn.hci.vm_power:
    name: "{{ over }}"
    nodes: "{{ groups['nodes'] }}"
    storage_vms: "{{ groups['storage_vms'] | default([]) }}"
