---
DOCUMENTATION:
  name: disk_replacement
  short_description: Plan the replacement of a disk with OSDs
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Determines which steps of C(playbooks/replace_disk.yml) each OSD of a disk needs. After an interrupted run, the plan contains only the remaining steps.
  positional: hosts, request
  options:
    _input:
      description: OSDs, as returned by M(cairn.hci.ceph_osd_map_info).
      type: list
      elements: dict
      required: true
    hosts:
      description:
        - Variables of all hosts that run OSDs.
        - C(osd_node) is the result of M(cairn.hci.ceph_osd_daemon_info), and C(osd_disk) the result of M(ansible.builtin.stat) for the requested device.
      type: list
      elements: dict
      required: true
    request:
      description:
        - C(ids) contains the IDs of the OSDs.
        - C(device) is the new disk. By default, any disk that matches the inventory is used.
        - With C(wipe), the OSDs are recreated on their present disk. With C(later), the new disk is installed later.
      type: dict
      required: true

EXAMPLES: |
  - name: Plan the replacement
    ansible.builtin.set_fact:
      replacement: "{{ osd_map.osds | cairn.hci.disk_replacement(groups['nodes'] | map('extract', hostvars), {'ids': [3]}) }}"

RETURN:
  _value:
    description:
      - C(problems) contains the reasons why the disk can't be replaced, one sentence each. C(host) is the host that runs the OSDs, if it was
        found.
      - C(devices) contains the patterns for the new disk. C(needs_empty_disk) is true if an empty disk must be present.
      - C(drain), C(destroy), C(clean) and C(create) contain the IDs of the OSDs that need each step, and C(done) of those that need none.
        C(old_uuids) identifies the OSDs to destroy.
      - C(wipe) is the value of O(cairn.hci.ceph_osd_daemon#module:wipe) for the old disk.
    type: dict
