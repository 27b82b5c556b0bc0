---
- name: Look for clones of the disks to remove
  cairn.hci.rbd_image_info:
    pool: "{{ cairn_plan.vm_pool }}"
    name: "{{ cairn_plan.disks_absent | selectattr('pool', 'equalto', cairn_plan.vm_pool) | map(attribute='name') }}"
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  delegate_to: "{{ _preflight_readers[0] }}"
  run_once: true
  register: _preflight_removed

- name: Fail if a VM to remove has clones
  ansible.builtin.assert:
    that: (_preflight_removed.images | cairn.hci.clone_problem) == ''
    fail_msg: "{{ _preflight_removed.images | cairn.hci.clone_problem }} Nothing was changed."
    quiet: true
  run_once: true
