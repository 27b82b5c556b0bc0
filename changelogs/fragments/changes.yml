---
minor_changes:
  - manager - Console, API and ``cairn vm rename`` rename a VM in the inventory and in the cluster, as one change that can be reverted.
  - manager - A VM's page lists its detached disks, and attaches one again.
bugfixes:
  - >-
    manager - A change is checked again against the inventory that it is committed to. Two changes that were each valid could give two VMs one
    address, or take more room than there was.
  - >-
    manager - Reverting a removal brings the VM's disks, UEFI variables and TPM back from the trash. It gave the VM empty disks without a warning;
    now you have to ask for those.
  - manager - The revert of a push takes back all of it, or is refused. It could shrink to the settings of single hosts.
  - manager - A removal is no longer lost if the manager is killed right after its commit.
  - manager - Predictions and results no longer show the effects of other changes as their own, and describe a new image in plain words.
  - manager - "Add a disk" no longer reuses a detached disk with its data, and only offers pools that can have disks.
  - manager - A VM's page shows no schedule of backups without a repository, and says only once that the VM is gone.
