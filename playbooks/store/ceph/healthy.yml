---
# Registers rolling_ceph, and fails with `rolling_unwell` if that is given. `rolling_tolerated` names more health checks to ignore.
- name: Wait for Ceph
  vars:
    rolling_seconds: "{{ rolling_timeout | default(3600) | int(3600) }}"
    rolling_quiet: "{{ [rolling_seconds | int, 30] | min }}"
    rolling_ignored: "{{ ['OSD_FLAGS', 'OSDMAP_FLAGS'] + rolling_tolerated | default([]) }}"
  block:
    - name: Check the health of the storage
      cairn.hci.ceph_info:
        wait: "{{ rolling_quiet }}"
        ignore: "{{ rolling_ignored }}"
      delegate_to: "{{ speaker }}"
      register: rolling_ceph
      failed_when: false # A manager that has just restarted may need longer. The last task asks again.

    - name: Report what is wrong with the storage
      ansible.builtin.debug:
        msg: >-
          {{ inventory_hostname }} waits up to {{ rolling_seconds }} s for Ceph, which reports
          {{ rolling_ceph.ceph.checks | reject('match', rolling_ignored | join('|')) | join('; ') }}.
          Unless Ceph is just catching up, fix that now (see docs/handbook/recovery/symptoms.md); the run then continues.
      when: rolling_ceph.ceph is defined and not rolling_ceph.ceph.healthy

    - name: Wait until the storage is healthy
      cairn.hci.ceph_info:
        wait: "{{ rolling_seconds | int - rolling_quiet | int }}"
        ignore: "{{ rolling_ignored }}"
      delegate_to: "{{ speaker }}"
      register: rolling_ceph

    - name: Fail if the storage is not healthy
      ansible.builtin.assert:
        that: rolling_ceph.ceph.healthy
        fail_msg: >-
          {{ inventory_hostname }}{{ rolling_unwell }}: {{ rolling_ceph.ceph.checks | join('; ') }}.
          Fix that and run this again; it continues here.{{ rolling_hint | default('') }}
        quiet: true
      when: rolling_unwell is defined
