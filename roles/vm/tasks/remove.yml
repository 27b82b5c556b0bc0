---
- name: Move the disks of removed VMs to the trash
  cairn.hci.rbd_image:
    images: "{{ cairn_plan.disks_absent }}"
    timeout: "{{ ceph_timeout | default(60) }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: cairn_plan.disks_absent | length > 0

- name: Remove the seeds of removed VMs
  cairn.hci.cloud_init_seed:
    seeds: "{{ cairn_plan.seeds_absent }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: cairn_plan.seeds_absent | length > 0
