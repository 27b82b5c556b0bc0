---
- name: Create the disks
  cairn.hci.rbd_image:
    images:
      - {name: cairn-test.root, pool: "{{ vm_test_pool }}", size: 1GiB}
      - {name: cairn-test.data, pool: "{{ vm_test_pool }}", size: 1GiB}

- name: Create the VM in check mode
  cairn.hci.vm: &create
    vms: ["{{ vm_test_options }}"]
  check_mode: true
  register: vm_test_check

- name: Remove the missing VM in check mode
  cairn.hci.vm:
    name: cairn-test
    state: absent
  check_mode: true
  register: vm_test_none

- name: Create the VM
  cairn.hci.vm: *create
  register: vm_test_new

- name: Create the VM again
  cairn.hci.vm: *create
  register: vm_test_again

- name: List the transient domains of the VM's node
  ansible.builtin.command: virsh list --name --transient
  delegate_to: "{{ vm_test_home }}"
  register: vm_test_domains
  changed_when: false

- name: Check that the cluster started the VM once, on its node
  ansible.builtin.assert:
    that:
      - vm_test_check is changed
      - vm_test_none is not changed
      - vm_test_new is changed
      - vm_test_new.vms[0].power == 'running'
      - vm_test_new.vms[0].node == vm_test_home
      - vm_test_again is not changed
      - vm_test_again.vms[0].restart_required is not defined
      - "'cairn-test' in vm_test_domains.stdout_lines"
