---
# Made by `make docs`.
galaxy_info:
  author: The cairn.hci authors
  description: Install Debian on servers that run the installer from memory
  license: GPL-3.0-or-later
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies: [cairn.hci.cairn]
