---
DOCUMENTATION:
  name: restored_variables
  short_description: Choose the variables of a VM that is restored from a backup
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns the variables that a VM had in the inventory when it was backed up. If it gets another name, it doesn't get the old addresses.
    - The interfaces of such a copy are unplugged unless it has a C(vm_image), because only cloud-init makes it a new machine.
  positional: vm, name, connected
  options:
    _input:
      description: The variables from the backup.
      type: dict
      required: true
    vm:
      description: The name that the VM had.
      type: str
      required: true
    name:
      description: The name that it will have.
      type: str
      required: true
    connected:
      description: Whether it gets network interfaces.
      type: bool
      default: true

EXAMPLES: |
  - name: Choose the variables of a copy that nobody can reach
    ansible.builtin.set_fact:
      new_vm: "{{ old_variables | cairn.hci.restored_variables('web1', 'web1-old', connected=false) }}"

RETURN:
  _value:
    description: The variables.
    type: dict
