---
bugfixes:
  - manager - Create, Apply and Remove no longer carry out what a form said a moment before. The server refuses them unless the fields are those of
    the prediction on the screen.
  - manager - A request of a form that fails or is refused says so beside the form, and what was typed stays. It also outlasts a new login, apart
    from passwords.
  - manager - A form in a second tab no longer discards the prediction of the first one.
  - manager - A tenant has the buttons to create a VM and to revert its removal.
  - manager - The console imports from a vCenter or ESXi whose address has a user. It refused that as not checked.
  - manager - Refusals for too many VMs and for a wrong user name show at their fields. A drawer names its VM and its cluster, and offers the
    snapshots of the VM that is chosen.
minor_changes:
  - manager - The form for a new VM shows the other disks that its group sets, and can leave them out. The form for a drain warns of VMs that would
    have no place.
  - Run ``make demo-console`` to see the console with a simulated cluster, without a lab.
