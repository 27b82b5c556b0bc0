DOCUMENTATION:
  name: vm_effects
  short_description: What a run would do to guests
  version_added: 2.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Names the VMs that start, stop or restart, and the disks that are reused or detached.
  options:
    _input: {description: The diffs of the module M(cairn.hci.vm_steps)., type: list, elements: dict, required: true}

EXAMPLES: |
  - name: Show which VMs would start
    ansible.builtin.debug:
      msg: "{{ steps.diff | cairn.hci.vm_effects }}"

RETURN:
  _value:
    description: The sentences.
    type: list
    elements: str
