---
- name: Add a watchdog
  cairn.hci.vm:
    vms: ["{{ vm_test_options | combine(vm_test_watchdog) }}"]
  vars: &watchdog
    vm_test_watchdog: {watchdog: true, vcpus: 2, memory: 384MiB, disks: ["{{ vm_test_root }}", "{{ vm_test_data }}"]}
  register: vm_test_waits

- name: Add the watchdog again
  cairn.hci.vm:
    vms: ["{{ vm_test_options | combine(vm_test_watchdog) }}"]
  vars: *watchdog
  register: vm_test_still_waits

- name: Allow a restart in check mode
  cairn.hci.vm:
    vms: ["{{ vm_test_options | combine(vm_test_watchdog, {'restart': 'allowed'}) }}"]
  vars: *watchdog
  check_mode: true
  register: vm_test_check

- name: Allow a restart
  cairn.hci.vm:
    vms: ["{{ vm_test_options | combine(vm_test_watchdog, {'restart': 'allowed'}) }}"]
  vars: *watchdog
  register: vm_test_restarted

- name: Check that the pending restart is reported until the cluster has restarted the VM
  ansible.builtin.assert:
    that:
      - vm_test_waits is changed
      - vm_test_waits.vms[0].restart_fields == ['watchdog']
      - vm_test_still_waits is not changed
      - vm_test_still_waits.vms[0].restart_fields == ['watchdog']
      - vm_test_check is changed
      - vm_test_restarted is changed
      - vm_test_restarted.vms[0].restart_required is not defined
      - vm_test_restarted.vms[0].power == 'running'
