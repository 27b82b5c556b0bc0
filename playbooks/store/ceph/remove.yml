---
- name: Remove the node's monitor, Ceph manager and CRUSH bucket
  cairn.hci.step:
    ceph_host:
      hosts: "{{ node_names | cairn.hci.named }}"
  # Check mode has not removed the OSDs.
  when: not ansible_check_mode and ansible_facts.cairn_node.ceph.external is none
