---
# Waits for the OSDs of `await_nodes` that hold data. An OSD with a dead disk never comes up, and must not block the others.
- name: Wait until the OSDs are up
  vars:
    await_down: >-
      {{ await_osds.ceph.osds | default([]) | rejectattr('up') | rejectattr('destroyed') | selectattr('in') | selectattr('host', 'in', await_nodes)
         | map(attribute='id') | map('regex_replace', '^', 'osd.') | join(', ') }}
  # Check mode has started no OSD.
  when: not ansible_check_mode
  block:
    - name: Wait until the OSDs are up
      cairn.hci.ceph_info:
      register: await_osds
      until: await_osds is succeeded and not await_down
      retries: 60
      delay: 5
  rescue:
    - name: Continue without the OSDs that stay down
      ansible.builtin.assert:
        that: await_osds.ceph is defined
        fail_msg: "Ceph does not answer ({{ await_osds.msg | default('') }}); make sure that its monitors run, and run this again."
        success_msg: "Continuing without {{ await_down }}, down for five minutes; see docs/handbook/maintenance/replace-disk.md."
