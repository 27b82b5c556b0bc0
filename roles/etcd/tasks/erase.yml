---
# Removes all that a node has of its store. If the cluster goes on without it, remove its member first.
- name: Remove the images, and the copies of seeds and UEFI variables
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: [/var/lib/cairn/images, /var/lib/cairn/pools/vms]

- name: Stop etcd
  ansible.builtin.systemd_service:
    name: etcd.service
    state: stopped
    enabled: false
  when: cairn_node.services['etcd.service'].enabled or cairn_node.services['etcd.service'].running

# The authority goes last: it says to which cluster the node belongs, so a run that is repeated still comes here.
- name: Remove the data, the settings and the keys of etcd
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: [/etc/cairn/etcd/member.env, /etc/cairn/etcd.json, /var/lib/etcd/cairn, /etc/cairn/etcd]
