---
# Made by `make docs`.
galaxy_info:
  author: The cairn.hci authors
  description: Keep the records of a cluster without Ceph in etcd
  license: GPL-3.0-or-later
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies: [cairn.hci.cairn]
