---
- name: Free the names of removed VMs, move their disks to the trash, and remove their seeds
  cairn.hci.step:
    vm_steps:
      steps: >-
        {{ cairn_plan | cairn.hci.vm_steps('remove', cairn_plan.speaker, hostvars, timeout=_vm_timeout, check_mode=ansible_check_mode, **_vm_limits) }}
      as_of: "{{ _vm_as_of }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: cairn_plan.identities_absent | length > 0

- name: Move the disks that only this node reaches to the trash
  cairn.hci.step:
    vm_steps:
      steps: >-
        {{ cairn_plan | cairn.hci.vm_steps('local_remove', inventory_hostname, hostvars, timeout=_vm_timeout, check_mode=ansible_check_mode, **_vm_limits) }}
      as_of: "{{ _vm_as_of }}"
  when: cairn_plan.identities_absent | length > 0 and inventory_hostname in cairn_plan.holders.values()

- name: Free the names of VMs that have moved to another cluster
  cairn.hci.step:
    vm_send:
      forget: "{{ cairn_plan.moved_away }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: cairn_plan.moved_away | length > 0

- name: Show the disks that go to the trash once their VMs are off
  ansible.builtin.debug:
    msg: "{{ item.pool }}/{{ item.name }}: goes to the trash"
  loop: "{{ _vm_open_disks }}"
  loop_control:
    label: "{{ item.name }}"
  changed_when: true
  run_once: true
