---
DOCUMENTATION:
  name: foreign_machine
  short_description: Read the description of a VM on another system
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns the machine in the form of M(cairn.hci.appliance_info). Each disk has its C(place) on the other system.
  positional: kind, answers, host
  options:
    _input:
      description: The output of C(virsh dumpxml) or C(qm config).
      type: str
      required: true
    kind:
      description: The system that wrote it.
      type: str
      choices: [libvirt, proxmox]
      required: true
    answers:
      description: For each disk, its format and path on the host, and in the next lines what C(qemu-img info --output=json) says.
      type: list
      elements: str
    host:
      description: The address of the host.
      type: str

EXAMPLES: |
  - name: Show the memory of a VM in Proxmox VE
    ansible.builtin.debug:
      msg: "{{ (qm_config.stdout | cairn.hci.foreign_machine('proxmox')).memory }}"

RETURN:
  _value:
    description: The machine.
    type: dict
