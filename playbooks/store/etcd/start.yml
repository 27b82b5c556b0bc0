---
# Without a majority, its start doesn't end.
- name: Start etcd
  ansible.builtin.systemd_service:
    name: etcd.service
    state: started
    no_block: true
  when: ansible_facts.cairn_node.etcd.member is not none
