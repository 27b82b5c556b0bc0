---
minor_changes:
  - cairn.hci.checked - this lookup returns a variable as preflight has checked and converted it. All roles read their variables with it.
  - cairn.hci.unread_inventory - this lookup names the parts of the inventory that Ansible has not read.
  - cairn.hci.node_info - returns the MAC addresses of VMs, as ``macs`` of each domain and as ``vm_macs``.
  - cairn.hci.preflight - names variables that stand on hosts where they have no effect, or that nearly have one of our names.
  - cairn.hci.preflight - accepts ``hostvars`` in templates, ``ansible_ssh_host`` and ``backup_rate`` 0.
  - cairn.hci.preflight - refuses more than 256 nodes or 20,000 VMs, and is quicker with many of both.
bugfixes:
  - playbooks - refuse an inventory that Ansible has read only in part, with file and line. In AWX, run awx.yml again to get this.
  - cairn.hci.preflight - refuses values that YAML or INI turns into others, such as ``0100``, or a password ``1.10`` without quotes.
  - cairn.hci.preflight - refuses a mistyped ``ansible_host``, a gateway with a prefix, a path as SSH key, and a new VM named by its address.
  - cairn.hci.preflight - refuses a host that an INI file defines twice, and an empty variable that a role would fail on.
  - cairn.hci.preflight - reports wrong or empty items of a list without a traceback.
  - cairn.hci.preflight - a VM whose derived MAC address is taken gets another one. Existing VMs keep theirs.
  - cairn.hci.preflight - a playbook's own option, such as ``-e shutdown_timeout=300``, doesn't count as a typo.
  - cairn.hci.monitoring - ``monitoring_exporters`` false holds with a manager, and ``vm_monitoring`` "false" is false.
  - cairn.hci.ceph - ``ceph_osd_memory`` reaches Ceph in bytes, however its unit is spelled.
