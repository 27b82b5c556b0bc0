---
- name: Remove the VM in check mode
  cairn.hci.vm: &remove
    name: cairn-test
    state: absent
  check_mode: true
  register: vm_test_check

- name: Remove the VM
  cairn.hci.vm: *remove
  register: vm_test_gone

- name: Remove the VM again
  cairn.hci.vm: *remove
  register: vm_test_gone_again

- name: List records, definitions, domains and images
  ansible.builtin.command: "{{ item }}"
  loop:
    - rados --pool {{ vm_test_pool }} listomapkeys cairn.ha
    - rados --pool {{ vm_test_pool }} listomapkeys cairn.vms
    - virsh --connect qemu+tls://{{ vm_test_home }}/system list --all --name
    - rbd list {{ vm_test_pool }}
  register: vm_test_left
  changed_when: false

- name: Check that the VM is gone and its disks remain
  ansible.builtin.assert:
    that:
      - vm_test_check is changed
      - vm_test_gone is changed
      - vm_test_gone_again is not changed
      - vm_test_left.results[:3] | map(attribute='stdout') | select('search', 'cairn-test') | length == 0
      - "'cairn-test.root' in vm_test_left.results[3].stdout_lines"
