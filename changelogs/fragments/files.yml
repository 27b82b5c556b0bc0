---
minor_changes:
  - cairn.hci.rbd_import - has the option ``data``, with which check mode finds that a disk doesn't fit into its pool.
  - vm/import.yml - reads descriptions and manifests in UTF-16.
bugfixes:
  - vm/import.yml - checks the room in the pool before the old machine is shut down, and the node's free space before an upload or download.
  - vm/import.yml - refuses Proxmox backups, QED and Parallels images and more kinds of archives by name, instead of taking them as raw disks.
  - vm/import.yml - gives Windows XP and Server 2003 a network card for which they have a driver.
  - preflight - names the file and line of a syntax error in ``group_vars`` and ``host_vars``, and the files there that Ansible passes over.
  - preflight - names variables and VMs with a wrong indentation, a misspelt ``ansible_host``, and a group ``vm`` in place of ``vms``.
  - preflight - doesn't show the part of a password that YAML cuts off at a comma.
