---
# preflight can't examine a storage VM that doesn't exist yet, so this does.
- name: Skip a storage VM that check mode has not created
  ansible.builtin.meta: end_host
  when: ansible_check_mode and cairn_plan.vms[inventory_hostname].defined_on | length == 0

- name: Wait until the storage VM accepts logins
  ansible.builtin.wait_for_connection:
    timeout: "{{ lookup('cairn.hci.checked', 'vm_wait') }}"
    sleep: 2

- name: Get the state of the storage VM
  cairn.hci.node_info:
    packages: "{{ _storage_vm_base.base_osd_packages + lookup('cairn.hci.checked', 'base_packages') }}"
    release_packages: "{{ _storage_vm_base.base_osd_release_packages }}"
    updates: true
    repositories: "{{ [lookup('cairn.hci.checked', 'ceph_repository')] if lookup('cairn.hci.checked', 'ceph_repository') else [] }}"
