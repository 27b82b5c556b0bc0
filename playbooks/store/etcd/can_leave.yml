---
- name: Fail if the majority of etcd needs this node
  cairn.hci.step:
    etcd_member:
      name: "{{ inventory_hostname }}"
      state: absent
  delegate_to: "{{ speaker }}"
  check_mode: true
  changed_when: false
