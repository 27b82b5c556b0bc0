---
minor_changes:
  - ha - After a loss of power, VMs start elsewhere sooner, and the disks of other VMs wait about half as long. The lookout asks the BMC early.
  - ha - The guard and the lookout no longer write to Ceph's audit log while nothing happens.
bugfixes:
  - ceph - When a silent node had returned, the monitors could elect again and again for 15 s.
  - ha - After the monitors had been slow, the next failover could take half a minute.
