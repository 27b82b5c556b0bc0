---
# Registers what a node and its storage VM have to install and to restart.
- name: Update the package lists
  ansible.builtin.apt:
    update_cache: true
  check_mode: false # Old lists would predict nothing.
  changed_when: false

- name: Check for package updates
  ansible.builtin.apt:
    upgrade: dist
  check_mode: true
  register: rolling_pending

- name: Find Ceph's release, and services that still use replaced files
  cairn.hci.outdated_info:
    ceph: "{{ ansible_facts.cairn_node.has_ceph }}"
  register: rolling_before

- name: Check the storage VM for updates
  ansible.builtin.include_tasks: ask_storage_vm.yml
  when: inventory_hostname in _asked.with_storage_vm

- name: Fail if the update would change Ceph's major release
  cairn.hci.verb:
    checks: [keep_ceph_release]
  run_once: true
