---
- name: Wait for the OSDs of the nodes that answer
  ansible.builtin.import_tasks: await_osds.yml
  vars:
    await_nodes: "{{ _asked.answering }}"

- name: Clear the OSD flags
  cairn.hci.ceph_flag:
    flags: "{{ start_flags | cairn.hci.named({'state': 'absent'}) }}"
  vars:
    start_flags: [noout, norebalance, nobackfill, norecover, nodown, noup, noin, pause]

- name: Wait until all data can be read and written
  cairn.hci.ceph_info:
  register: start_ceph
  until: start_ceph is succeeded and start_ceph.ceph.checks | select('match', 'PG_AVAILABILITY') | length == 0
  retries: 60
  delay: 5
