---
# Without these lines, the node is not a member for preflight any more. It keeps its access to etcd, which has the records of its volumes.
- name: Remove the old address from /etc/hosts
  ansible.builtin.blockinfile:
    path: /etc/hosts
    marker: "# {mark} cairn.hci"
    state: absent
