---
- name: Remove the node from etcd
  cairn.hci.step:
    etcd_member:
      members: "{{ node_names | cairn.hci.named({'state': 'absent'}) }}"
