---
- name: Fail if --limit leaves out one of the first monitors
  ansible.builtin.fail:
    msg: >-
      There is no Ceph cluster yet, and --limit leaves out some of its first monitors
      ({{ ceph_monitor_names | difference(ansible_play_hosts_all) | join(', ') }}); run without --limit.
  run_once: true
  when:
    - not cairn_plan.ceph.exists
    - ceph_monitor_names | difference(ansible_play_hosts_all) | length > 0

- name: Create the first monitor, or get the key and monitor map from an existing one
  cairn.hci.ceph_mon:
    name: "{{ cairn_plan.ceph.seed }}"
    fsid: "{{ cairn_plan.ceph.fsid }}"
    members: "{{ cairn_plan.ceph.exists | ternary(omit, cairn_plan.monitors) }}"
    bootstrap: "{{ not cairn_plan.ceph.exists }}"
    with_key: true
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  delegate_to: "{{ cairn_plan.ceph.seed }}"
  run_once: true
  no_log: true
  register: _ceph_seed
  when: cairn_plan.ceph.new_monitors | intersect(ansible_play_hosts) | length > 0

- name: Run the monitors
  cairn.hci.ceph_mon:
    name: "{{ inventory_hostname }}"
    fsid: "{{ cairn_plan.ceph.fsid }}"
    members: "{{ ceph_seed.members | default(cairn_plan.monitors, true) }}"
    key: "{{ ceph_seed.key | default(omit, true) }}"
    monmap: "{{ ceph_seed.monmap | default(omit, true) }}"
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  vars:
    # Only a new monitor needs the map of the others; an existing one is compared with the inventory.
    ceph_seed: "{{ inventory_hostname in cairn_plan.ceph.new_monitors and _ceph_seed.mons | default([]) | first | default({}) or {} }}"
    # With pipelining, no key is written to a file on the controller.
    ansible_pipelining: true
  when:
    - inventory_hostname in ceph_monitor_names
    - not cairn_node.services['ceph-mon@' ~ inventory_hostname ~ '.service'].ready | default(false)
