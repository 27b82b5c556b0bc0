---
# The role base includes this before it installs the packages.
- name: Let etcd start only as a member of this cluster
  cairn.hci.config_file:
    path: /etc/systemd/system/etcd.service.d/cairn.conf
    content: "{{ lookup('ansible.builtin.file', 'etcd.conf', rstrip=false) }}"
