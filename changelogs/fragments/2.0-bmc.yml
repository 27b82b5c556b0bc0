---
security_fixes:
  - >-
    ha - The password of a BMC with Redfish went to any certificate. ``site.yml`` now pins the certificate at its first run on all nodes, and
    prints its fingerprint. After a change of the certificate, the status shows the command that accepts it, ``site.yml -e bmc_fingerprint=...``.
breaking_changes:
  - >-
    ha - If the certificates of your BMCs are renewed regularly, set ``verify: true`` in ``ha_bmc``, and have the nodes trust their authority.
    Otherwise, each new certificate has to be accepted before the BMC can fence again.
  - >-
    ha - With ``ha_storage_fencing: alone``, VMs start elsewhere as soon as Ceph has locked their node out, while its BMC switches it off. If the
    node must be off first, as for VMs on a macvtap, set ``ha_storage_fencing: with``.
  - node_info - It only logs in to Redfish with ``bmc.fingerprint`` or ``bmc.verify``. Pass the ``ha.bmc.certificate`` that it returns without them.
bugfixes:
  - ha - A slow BMC no longer delays a failover more than a dead one. With a watchdog, a BMC that answers gets as long as the watchdog would take.
  - ha - Where only the BMC makes a node harmless, it is always told to switch off, even if it reports the node as off. That report can be wrong.
  - ha - A password that a BMC rejects is tried about once a minute, and no longer several times a second, which locked the account.
  - ha - A node whose power-off takes longer than ``ha_bmc.timeout`` is switched on again. It stayed off.
  - >-
    pci_device - After a renumbering of the PCI buses, a node could take away its own system disk or network card at boot, if that was of the same
    kind as a reserved one. Serial numbers are now compared, and a device with a mounted disk stays. ``site.yml`` updates existing reservations.
  - pci_device - Devices with reserved memory (RMRR), and groups with a bridge whose driver blocks VFIO, are refused before the node loses them.
  - preflight - A node whose firmware has the IOMMU switched off is refused, and no longer rebooted for ``intel_iommu=on``, which would not help.
minor_changes:
  - The README shows the failover after each of three faults. Its earlier figure only held for a server that goes off while its BMC keeps its power.
