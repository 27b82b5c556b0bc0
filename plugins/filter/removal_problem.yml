---
DOCUMENTATION:
  name: removal_problem
  short_description: Say why VMs cannot be removed with their disks
  version_added: 2.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns one sentence for all disks of the VMs, or an empty string if none has clones or is still being restored.
  options:
    _input:
      description: The images of the disks, as M(cairn.hci.rbd_image_info) returns them.
      type: list
      elements: dict
      required: true

EXAMPLES: |
  - name: Fail if a disk cannot go to the trash
    ansible.builtin.assert:
      that: (disks.images | cairn.hci.removal_problem) == ''
      fail_msg: "{{ disks.images | cairn.hci.removal_problem }}"

RETURN:
  _value:
    description: The sentence.
    type: str
