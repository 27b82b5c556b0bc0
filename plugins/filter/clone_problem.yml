---
DOCUMENTATION:
  name: clone_problem
  short_description: Say which clones keep VMs from being removed
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns one sentence for all disks of the VMs, or an empty string if they have no clones.
  options:
    _input:
      description: The images of the disks, as M(cairn.hci.rbd_image_info) returns them.
      type: list
      elements: dict
      required: true

EXAMPLES: |
  - name: Fail if a disk has clones
    ansible.builtin.assert:
      that: (disks.images | cairn.hci.clone_problem) == ''
      fail_msg: "{{ disks.images | cairn.hci.clone_problem }}"

RETURN:
  _value:
    description: The sentence.
    type: str
