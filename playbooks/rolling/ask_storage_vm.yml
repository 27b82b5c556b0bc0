---
- name: Check the storage VM for updates
  delegate_to: "{{ rolling_storage_vm }}"
  become: true
  block:
    - name: Update the package lists of the storage VM
      ansible.builtin.apt:
        update_cache: true
      changed_when: false

    - name: Check for package updates of the storage VM
      ansible.builtin.apt:
        upgrade: dist
      check_mode: true
      register: rolling_storage_pending

    - name: Find services of the storage VM that still use replaced files
      cairn.hci.outdated_info:
      register: rolling_storage_before
