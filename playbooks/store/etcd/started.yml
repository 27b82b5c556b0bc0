---
- name: Wait for a majority of etcd
  cairn.hci.step:
    storage_info:
  register: start_etcd
  until: start_etcd.storage.answers | default(false)
  retries: 60
  delay: 5
