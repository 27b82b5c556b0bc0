---
DOCUMENTATION:
  name: imported_vm
  short_description: Convert a machine of another system to the variables of a VM
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns C(vm_memory), C(vm_vcpus), C(vm_firmware), C(vm_disks) and C(vm_nics). MAC addresses are kept.
    - If the machine needs them, it also returns C(vm_clock), C(vm_secure_boot), C(vm_tpm), C(vm_machine), C(vm_cdroms) and C(vm_images).
  positional: networks, choices
  options:
    _input:
      description: The machine, as M(cairn.hci.appliance_info) returns it.
      type: dict
      required: true
    networks:
      description: The bridges that VMs can use.
      type: list
      elements: str
      required: true
    choices:
      description:
        - What to change, with the keys C(memory), C(vcpus), C(firmware), C(bus), C(network) and C(networks), which has the new name for each
          old one. C(boot_disk) is the number of the disk to boot from, from 1. The images of CDs are named after C(vm).
      type: dict
      required: true

EXAMPLES: |
  - name: Show the variables of an imported VM
    ansible.builtin.debug:
      msg: "{{ old.machine | cairn.hci.imported_vm(['lan'], {'bus': 'virtio'}) }}"

RETURN:
  _value:
    description: The variables.
    type: dict
