DOCUMENTATION:
  name: shutdown_timeout
  short_description: Tell how long virtual machines may take to shut down
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description: Returns the longest C(vm_shutdown_timeout) of some VMs. One that isn't in the inventory has the default.
  positional: hostvars
  options:
    _input:
      description: Names of VMs.
      type: list
      elements: str
      required: true
    hostvars:
      description: Variables of all hosts.
      type: dict
      required: true

EXAMPLES: |
  - name: Shut a VM down
    cairn.hci.vm_power:
      name: db1
      power: stopped
      shutdown_timeout: "{{ ['db1'] | cairn.hci.shutdown_timeout(hostvars) }}"

RETURN:
  _value:
    description: Seconds.
    type: int
