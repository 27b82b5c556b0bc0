---
# Once, because it looks at all nodes.
- name: Find the VMs that were started
  ansible.builtin.set_fact:
    verify_started: "{{ _verify_changed_vms }}"
  run_once: true

# A task that is skipped would still cost a process for each VM.
- name: Leave out the other VMs
  ansible.builtin.meta: end_role
  when: ansible_check_mode or inventory_hostname not in verify_started or _verify_wait | int <= 0

- name: Wait until this VM accepts logins
  ansible.builtin.wait_for_connection: &login
    timeout: "{{ _verify_wait | int }}"
    sleep: 2
  when: not _verify_pooled

- name: Wait until this VM accepts logins at its address from a pool
  ansible.builtin.wait_for_connection: *login
  vars:
    ansible_host: "{{ hostvars[groups['nodes'][0]].cairn_plan.vms[inventory_hostname].address }}"
  when: _verify_pooled
