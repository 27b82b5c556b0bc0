---
# These tasks never fail: the step image makes results of what they have registered.
- name: Build the image of the tiny guest
  cairn.hci.step:
    tiny_guest:
      path: /var/cache/cairn-selftest/guest.qcow2
      scripts: "{{ dict(_selftest_scripts | map('basename') | zip(query('ansible.builtin.file', *_selftest_scripts))) }}"
  register: _selftest_built
  failed_when: false
  ignore_unreachable: true
  ignore_errors: true
  when: _selftest_plan.room is defined and (inventory_hostname == _selftest_plan.speaker or _selftest_disks | length > 0)

- name: Copy the image into the pools outside Ceph
  cairn.hci.step:
    selftest_probe:
      step: disks
      image: "{{ _selftest_built.path }}"
      guests: "{{ _selftest_disks }}"
  register: _selftest_copied
  failed_when: false
  ignore_unreachable: true
  ignore_errors: true
  when: _selftest_disks | length > 0 and _selftest_built.checksum | default('', true) | length > 0
