---
# Made by `make docs`.
galaxy_info:
  author: The cairn.hci authors
  description: Set up pools on local disks, on a NAS and on a SAN
  license: GPL-3.0-or-later
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies: [cairn.hci.cairn]
