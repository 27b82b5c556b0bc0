---
# Included by the role base, before it installs the packages.
- name: Prevent each node from starting databases of its own
  cairn.hci.config_file:
    files: "{{ ovn_files }}"
