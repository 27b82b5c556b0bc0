---
# A task that is skipped would still cost a process for each VM.
- name: Leave out the VMs that nobody can log in to
  ansible.builtin.meta: end_role
  when: _verify_wait | int <= 0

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
