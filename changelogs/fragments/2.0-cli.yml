---
bugfixes:
  - cairn - ``cairn run`` has ``--check``, ``--yes`` and ``--no-wait`` also with the newest typer, which pip installs.
  - cairn - On a laptop and on a node, a filter such as ``--node``, ``--vm`` or ``--who`` refuses a name that doesn't exist, instead of listing nothing.
  - cairn - Each no to a question, and the end of the input, exits with 3. The commands of ``cairn trash`` end when the next one sees their effect.
  - manager - The first VM of a group without ``hosts`` can be added, and is written beside the group's settings.
  - manager - VMs, images and networks that are added to an empty dictionary each get a line, so that their changes don't conflict in git.
  - manager - An edit that names a group which its VM is not in is refused. The group was ignored.
  - vm, domain, vm_disk - Without ``ceph_secret_uuid``, a new disk in Ceph gets the node's secret for the guests. Such a VM could not start.
  - >-
    vm - The removal of a VM with disks that are still being copied from a backup is refused before the VM stops. That, and clones, are now also found
    in pools other than the first.
  - vm_backup - A backup of several VMs no longer fails because one of them is removed after its own backup.
  - cairn-backup - ``files`` no longer prints restic's complaints about the end of its mount.
  - manager - A push no longer warns that the manager is in the group ``manager``. The title of a refused change has the value that was asked for.
  - manager - VMs that are being stopped or removed no longer count as VMs that the loss of a node would leave off.
  - The examples of the modules for users run as they are written; those of ``vm`` and ``domain`` start their VMs.
security_fixes:
  - manager - A namesake at the OpenID provider is no longer a declared user who has a password or tokens.
  - manager - A tenant's copy of a VM has the networks and security groups of its original, instead of those of the group.
breaking_changes:
  - >-
    manager - A user in ``manager_users`` who has a password or tokens, and also logs in at the OpenID provider, needs ``oidc_subject``. The refused
    login shows the value; the password keeps working.
  - >-
    manager - A new VM with ``vm_from`` and without ``vm_nics``, by the API or ``cairn vm add``, gets the interfaces of its original. Give ``vm_nics``
    for others.
