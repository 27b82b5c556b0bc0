---
DOCUMENTATION:
  name: import_cds
  short_description: Name the RBD images for the CDs of an imported VM
  version_added: 1.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns the images in which the cluster looks for these CDs, for P(cairn.hci.import_disks#filter).
  positional: pool
  options:
    _input:
      description: The variables, as P(cairn.hci.imported_vm#filter) returns them.
      type: dict
      required: true
    pool:
      description: The first pool of the cluster.
      type: str
      required: true

EXAMPLES: |
  - name: Name the RBD images for the CDs of an imported VM
    ansible.builtin.debug:
      msg: "{{ variables | cairn.hci.import_cds('vms') }}"

RETURN:
  _value:
    description: The images, each with C(name) and C(pool).
    type: list
    elements: dict
