---
- name: Check that the password of the pool is given
  cairn.hci.verb:
    checks: [import_from_pool]

- name: Read the old machine in its pool
  cairn.hci.step:
    xapi_vm:
      xapi: "{{ import_pool }}"
  # With pipelining, no password is written to a file.
  vars:
    ansible_pipelining: true
  register: import_xapi

- name: Record the old machine
  ansible.builtin.set_fact:
    import_machine: "{{ import_xapi.machine }}"
