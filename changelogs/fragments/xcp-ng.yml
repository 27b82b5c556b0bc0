---
minor_changes:
  - vm/import.yml - Imports XVA files of XCP-ng, XenServer and Xen Orchestra, also those compressed with gzip or zstd.
  - vm/import.yml - Imports a VM straight from a pool of XCP-ng or XenServer, with the source ``xcpng://root@HOST/NAME``.
bugfixes:
  - vm/import.yml - The refusal of a source with a password, such as ``proxmox://root:PASSWORD@pve1/100``, doesn't show the password.
