---
- name: Fail if the password of the pool is missing
  ansible.builtin.assert:
    that: url_password | default('', true) | string | length > 0
    fail_msg: "Give the password of {{ import_from.user }} on {{ import_from.host }} as url_password, such as with -e @secret.yml. Nothing was changed."
    quiet: true

- name: Read the old machine in its pool
  cairn.hci.xapi_vm:
    xapi: "{{ import_pool }}"
  # With pipelining, no password is written to a file.
  vars:
    ansible_pipelining: true
  register: import_xapi

- name: Record the old machine
  ansible.builtin.set_fact:
    import_machine: "{{ import_xapi.machine }}"
