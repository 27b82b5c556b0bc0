---
- name: Move the disks of removed VMs to the trash
  cairn.hci.rbd_image:
    images: "{{ cairn_plan.disks_absent | reject('in', _vm_open_disks) }}"
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: cairn_plan.disks_absent | length > _vm_open_disks | length

- name: Show the disks that go to the trash once their VMs are off
  ansible.builtin.debug:
    msg: "{{ item.pool }}/{{ item.name }}: goes to the trash"
  loop: "{{ _vm_open_disks }}"
  loop_control:
    label: "{{ item.name }}"
  changed_when: true
  run_once: true

- name: Remove the seeds of removed VMs
  cairn.hci.cloud_init_seed:
    seeds: "{{ cairn_plan.seeds_absent }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: cairn_plan.seeds_absent | length > 0
