---
- name: Change the VM in check mode
  cairn.hci.vm: &change
    vms: ["{{ vm_test_options | combine(vm_test_change) }}"]
  check_mode: true
  register: vm_test_check

- name: Change the VM
  cairn.hci.vm: *change
  register: vm_test_first

- name: Change the VM again
  cairn.hci.vm: *change
  register: vm_test_second

- name: Check that the VM changed once, as predicted, without a restart
  ansible.builtin.assert:
    that:
      - vm_test_check is changed
      - vm_test_first is changed
      - vm_test_first.diff == vm_test_check.diff
      - vm_test_first.vms[0].restart_required is not defined
      - vm_test_second is not changed
      - vm_test_second.vms[0].restart_required is not defined
    quiet: true
