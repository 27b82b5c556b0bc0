---
- name: Look at the disks to remove
  cairn.hci.rbd_image_info:
    pool: "{{ item }}"
    name: "{{ cairn_plan.disks_absent | selectattr('pool', 'equalto', item) | map(attribute='name') }}"
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  loop: "{{ cairn_plan.disks_absent | map(attribute='pool') | intersect(cairn_plan.ceph.rbd_pools) }}"
  delegate_to: "{{ _preflight_readers[0] }}"
  run_once: true
  register: _preflight_removed

- name: Fail if a disk to remove has clones or is still being restored
  ansible.builtin.assert:
    that: _preflight_problem == ''
    fail_msg: "{{ _preflight_problem }} Nothing was changed."
    quiet: true
  vars:
    _preflight_problem: "{{ _preflight_removed.results | map(attribute='images') | flatten(1) | cairn.hci.removal_problem }}"
  run_once: true
