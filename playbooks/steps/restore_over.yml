---
- name: Check that the backup can be restored
  cairn.hci.step:
    restored_vm: &restore
      name: "{{ over }}"
      point: "{{ hostvars[_asked.speaker].restore_from.id }}"
      over: true
  check_mode: true

- name: Get the time of the node
  ansible.builtin.command: date +%s.%N
  changed_when: false
  check_mode: false
  register: restore_began

- name: Shut the VM down
  cairn.hci.vm_power:
    name: "{{ over }}"
    power: stopped
    step_since: "{{ restore_began.stdout }}"
    shutdown_timeout: "{{ [over] | cairn.hci.shutdown_timeout(hostvars) }}"
    nodes: "{{ groups['nodes'] }}"
    storage_vms: "{{ groups['storage_vms'] | default([]) }}"

- name: Move the old disks to the trash, and restore those of the backup
  cairn.hci.step:
    restored_vm:
      <<: *restore

- name: Start the VM, unless somebody has switched it off meanwhile
  cairn.hci.vm_power:
    name: "{{ over }}"
    step_since: "{{ restore_began.stdout }}"
    nodes: "{{ groups['nodes'] }}"
    storage_vms: "{{ groups['storage_vms'] | default([]) }}"
