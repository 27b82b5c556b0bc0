---
bugfixes:
  - manager - Cancelling a migration is one call to a node, like starting it. It ran a playbook, which took several seconds longer.
  - manager - A task that backs up several VMs waits for all of them when one fails, as playbooks/vm/backup.yml does.
  - vm_backup - Check mode no longer fails because an earlier backup of the VM has failed.
