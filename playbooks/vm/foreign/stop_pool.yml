---
- name: Check that the old machine has not run since its disks were copied
  cairn.hci.verb:
    checks: [import_again]

- name: Shut the old machine down
  cairn.hci.step:
    xapi_vm:
      xapi: "{{ import_pool }}"
      stopped: true
      shutdown_timeout: "{{ import_timeout }}"
  # With pipelining, no password is written to a file.
  vars:
    ansible_pipelining: true
