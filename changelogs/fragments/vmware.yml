---
minor_changes:
  - The playbooks ``vm/list_vmware`` and ``vm/import_vmware`` list and import many VMs of vCenter or ESXi, as do the console and ``cairn vmware``. The VMs
    start while their disks are copied, and ``virt-v2v-in-place`` can give Linux guests virtio. The nodes get the package ``python3-pyvmomi``.
  - The playbook ``vm/import`` and the module ``appliance_info`` read a ``.vmx`` with its disks, also if they are split.
