---
bugfixes:
  - A restore over a VM that has lost one of its local disks is no longer refused.
  - A node that lacks one of a VM's pools refuses to rename the VM, and no longer leaves the disks there under the old name.
