---
- name: Check the storage VM for updates
  delegate_to: "{{ rolling_storage_vm }}"
  become: true
  block:
    - name: Update the package lists of the storage VM
      ansible.builtin.apt:
        update_cache: true
      check_mode: false # Old lists would predict nothing.
      changed_when: false

    - name: Check for package updates of the storage VM
      ansible.builtin.apt:
        upgrade: dist
      check_mode: true
      register: rolling_storage_pending

    - name: Find Ceph's release in the storage VM, and services that still use replaced files
      cairn.hci.outdated_info:
        ceph: true
      register: rolling_storage_before
