---
- name: Leave etcd alone, which moves no data, and which await_storage.yml waits for
  block: []
