---
bugfixes:
  - vm/import.yml - a VM that the inventory makes from a ``vm_image`` is refused before the old machine is stopped, instead of
    failing after its disks were copied.
