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

- name: Fail if a disk to remove is still being restored
  ansible.builtin.assert:
    that: _preflight_problem == ''
    fail_msg: "{{ _preflight_problem }} Nothing was changed."
    quiet: true
  vars:
    _preflight_problem: "{{ _preflight_removed.results | map(attribute='images') | flatten(1) | cairn.hci.removal_problem }}"
  run_once: true

- name: Show the clones that get their own data
  ansible.builtin.debug:
    msg: "{{ _preflight_clones | join(', ') }}: made independent before the original goes to the trash, which takes time and space."
  vars:
    _preflight_clones: >-
      {{ _preflight_removed.results | map(attribute='images') | flatten(1) | map(attribute='children', default={}) | map('dict2items') | flatten(1)
         | map(attribute='value') | flatten(1) | map('split') | map('first') | sort }}
  run_once: true
  when: _preflight_clones | length > 0
