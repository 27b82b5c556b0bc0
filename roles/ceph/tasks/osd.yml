---
- name: Run OSDs on the declared disks
  cairn.hci.ceph_osd:
    device: "{{ _ceph_osd_device | default(lookup('cairn.hci.checked', 'ceph_osd_devices') or ['/dev/*']) }}"
    filter: "{{ lookup('cairn.hci.checked', 'ceph_osd_filter') or omit }}"
    class: "{{ lookup('cairn.hci.checked', 'ceph_osd_class') | default(omit, true) }}"
    encrypted: "{{ lookup('cairn.hci.checked', 'ceph_osd_encrypted') }}"
    per_device: "{{ lookup('cairn.hci.checked', 'ceph_osds_per_device') }}"
    db_devices: "{{ lookup('cairn.hci.checked', 'ceph_osd_db_devices') }}"
    db_size: "{{ lookup('cairn.hci.checked', 'ceph_osd_db_size') or omit }}"
    wipe: "{{ lookup('cairn.hci.checked', 'ceph_osd_wipe') }}"
    ids: "{{ _ceph_osd_ids | default([]) }}"
    # replace_disk.yml has no plan, and needs none: the node already belongs to the cluster.
    fsid: "{{ cairn_plan.ceph.fsid if cairn_plan is defined else omit }}"
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  when:
    - (_ceph_osd_device | default(lookup('cairn.hci.checked', 'ceph_osd_devices') or lookup('cairn.hci.checked', 'ceph_osd_filter'))) | length > 0
    # If a storage VM has the node's disks, it runs the OSDs.
    - lookup('cairn.hci.checked', 'ceph_osd_placement') == 'host' or inventory_hostname in groups['storage_vms'] | default([])
    - not ceph_osds_unchanged
  register: _ceph_osds
