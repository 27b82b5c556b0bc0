---
# A VM that has an address would get another one, or none.
- name: Fail if the addresses from pools are unknown
  ansible.builtin.fail:
    msg: >-
      No VM was changed: {{ 'Ceph' if cairn_plan.ceph else 'etcd' }} did not answer when this run began, so the addresses of
      {{ cairn_plan.leases.waiting | join(', ') }} are unknown. Run this again.
  run_once: true
  when: cairn_plan.leases.waiting | default([]) | length > 0

- name: Show the VMs that are left alone
  ansible.builtin.debug:
    msg: "{{ _vm_unfinished | join(', ') }}: left alone until the change that renames it, or restores its disks, is applied."
  run_once: true
  when: _vm_unfinished | length > 0

- name: Copy the images from the controller to a monitor
  ansible.builtin.include_tasks: upload.yml
  when: cairn_plan.uploads | length > 0

- name: Restore, move, clone, create and grow disks, and write the seeds
  cairn.hci.step:
    vm_steps:
      steps: "{{ cairn_plan | cairn.hci.vm_steps('disks', cairn_plan.speaker, hostvars, timeout=_vm_timeout, **_vm_limits) }}"
      as_of: "{{ _vm_as_of }}"
  # With pipelining, no password is written to a file on the controller.
  vars:
    ansible_pipelining: true
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  register: _vm_disks

- name: Restore, move, clone, create and grow the disks that only this node reaches
  cairn.hci.step:
    vm_steps:
      steps: >-
        {{ cairn_plan | cairn.hci.vm_steps('local_disks', inventory_hostname, hostvars, timeout=_vm_timeout, check_mode=ansible_check_mode, **_vm_limits) }}
      as_of: "{{ _vm_as_of }}"
  register: _vm_local_disks
  # Without Ceph, this also gives a node the images that it needs.
  when: inventory_hostname in cairn_plan.holders.values() or (cairn_plan.ceph is none and cairn_plan.images | length > 0)

- name: Write the seeds of the VMs with such disks
  cairn.hci.step:
    vm_steps:
      steps: "{{ cairn_plan | cairn.hci.vm_steps('seeds', cairn_plan.speaker, hostvars, spared=_vm_spared) }}"
      as_of: "{{ _vm_as_of }}"
  vars:
    ansible_pipelining: true
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: cairn_plan.holders | length > 0

# A killed run may have left them behind.
- name: Remove the copied images
  ansible.builtin.file:
    path: /var/tmp/cairn.hci
    state: absent
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: cairn_plan.uploads | length > 0 or hostvars[cairn_plan.speaker].ansible_facts.cairn_node.uploads

- name: Give VMs with Secure Boot the certificates of 2023
  ansible.builtin.include_tasks: secure_boot.yml
  when: cairn_plan.secure_boot is not none
