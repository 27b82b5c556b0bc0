---
DOCUMENTATION:
  name: started_before_key
  short_description: List the virtual machines that have an old key of their disks
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - A running virtual machine keeps the key that libvirt had when it was started.
    - Compares the PID files of a node's virtual machines with the file in which libvirt keeps the key.
  options:
    _input:
      description: Files that M(ansible.builtin.find) found in C(/run/libvirt/qemu) and C(/etc/libvirt/secrets).
      type: list
      elements: dict
      required: true

EXAMPLES: |
  - name: Find the files
    ansible.builtin.find:
      paths: [/run/libvirt/qemu, /etc/libvirt/secrets]
      patterns: ["*.pid", "*.base64"]
    register: found

  - name: Show which virtual machines must be restarted or migrated
    ansible.builtin.debug:
      msg: "{{ found.files | cairn.hci.started_before_key }}"

RETURN:
  _value:
    description: Names of the virtual machines.
    type: list
    elements: str
