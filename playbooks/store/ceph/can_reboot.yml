---
# After an interruption, days may have passed since the node was drained.
- name: Check that the OSDs can be stopped
  ansible.builtin.import_tasks: ../../rolling/can_stop_osds.yml

- name: Check that the other monitors have a quorum
  cairn.hci.verb:
    checks: [upgrade_reboot]
  when: ansible_facts.cairn_node.ceph.external is none
