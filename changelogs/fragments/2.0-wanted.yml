---
major_changes:
  - wanted - The new module declares VMs, networks and security groups through the manager, with only a token. It has check mode and diff.
  - cairn - ``cairn apply FILE`` does the same from a file.
  - manager - ``PUT`` and ``DELETE`` on a VM, a network and a security group take the wanted state, can be repeated or only predict, and know ETags.
minor_changes:
  - The handbook has the pages "Automate it" and "Coming from Proxmox or VMware".
bugfixes:
  - manager - An edit of a dictionary, such as ``vm_user_data``, is no longer refused because its keys are in another order than in the inventory.
