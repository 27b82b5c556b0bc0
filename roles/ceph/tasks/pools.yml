---
# Runs after all OSDs exist, including those in storage VMs.
- name: Create the pools
  cairn.hci.ceph_pool:
    pools: "{{ cairn_plan.ceph.pools }}"
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  # Not the seed, which may have lost its monitor by now.
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: not cairn_external
