---
- name: Fail if the old machine has run since its disks were copied
  ansible.builtin.assert:
    that: not import_machine.running or import_checked.disks | rejectattr('changed') | list | length == 0
    fail_msg: >-
      {{ import_from.name }} runs on {{ import_from.host }}, but {{ vm }} has disks from an earlier import, which lack what it has written since;
      remove {{ vm }} with its disks, or choose another name. Nothing was changed.
    quiet: true

- name: Shut the old machine down
  cairn.hci.xapi_vm:
    xapi: "{{ import_pool }}"
    stopped: true
    shutdown_timeout: "{{ import_timeout }}"
  # With pipelining, no password is written to a file.
  vars:
    ansible_pipelining: true
