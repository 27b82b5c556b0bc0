---
# A storage VM runs the OSDs of its node (ceph_osd_placement: vm).
- name: Set up the OSDs in the storage VMs
  hosts: "{{ groups['storage_vms'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  become: true
  tasks:
    - name: Copy the plan of its node
      ansible.builtin.import_tasks: ../storage_vm/plan.yml
      tags: always

    - name: Connect to the storage VM
      ansible.builtin.include_role:
        name: cairn.hci.storage_vm
        tasks_from: meet
        apply: {tags: [base, ceph]}
      tags: [base, ceph]

    - name: Prepare Debian
      ansible.builtin.include_role:
        name: cairn.hci.base
        rolespec_validate: false
        apply: {tags: base}
      tags: base

    - name: Authorize the SSH keys
      ansible.builtin.include_role:
        name: cairn.hci.base
        tasks_from: logins
        apply: {tags: base}
      tags: base

    - name: Set up Ceph
      ansible.builtin.include_role:
        name: cairn.hci.ceph
        rolespec_validate: false
        apply: {tags: ceph}
      tags: ceph
