---
- name: Configure Ceph
  cairn.hci.ceph_config:
    sections: "{{ ceph_section_list }}"
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  delegate_to: "{{ cairn_plan.ceph.seed }}"
  run_once: true
