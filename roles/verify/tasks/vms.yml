---
# Once, because it looks at all nodes.
- name: Find the VMs that were started
  ansible.builtin.set_fact:
    verify_started: "{{ _verify_changed_vms }}"
  run_once: true

- name: Wait until this VM accepts logins
  ansible.builtin.wait_for_connection:
    timeout: "{{ _verify_wait | int }}"
    sleep: 2
  when:
    - not ansible_check_mode
    - inventory_hostname in verify_started
    - _verify_wait | int > 0
