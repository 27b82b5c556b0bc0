---
DOCUMENTATION:
  name: import_disks
  short_description: Assign the disks of a machine to RBD images
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns the option C(disks) of M(cairn.hci.rbd_import). Fails if there are not as many images as disks.
  positional: images, folder, shown
  options:
    _input:
      description: The disks, as M(cairn.hci.appliance_info) returns them.
      type: list
      elements: dict
      required: true
    images:
      description: The images, each with C(name) and C(pool).
      type: list
      elements: dict
      required: true
    folder:
      description: The folder to which the files were copied.
      type: str
      default: ""
    shown:
      description: If another host shows the disks, the key for the connection, and then the port of each disk.
      type: list
      elements: str
      default: []

EXAMPLES: |
  - name: Create the images of a VM
    cairn.hci.rbd_import:
      machine: web9
      disks: "{{ old.machine.disks | cairn.hci.import_disks([{'name': 'web9.disk0', 'pool': 'vms'}]) }}"

RETURN:
  _value:
    description: The disks to import.
    type: list
    elements: dict
