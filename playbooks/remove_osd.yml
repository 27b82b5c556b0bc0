---
# ansible-playbook playbooks/remove_osd.yml -e osd=3 [-e wipe=false]
- name: Find the OSDs
  ansible.builtin.import_playbook: osd/find.yml

- name: Move the data to other OSDs
  hosts: "{{ query('cairn.hci.decided', '_asked.storage_speaker') }}"
  gather_facts: false
  tasks:
    - name: Mark the OSDs out
      cairn.hci.ceph_osd_map:
        osds: "{{ osd_map.osds | map(attribute='id') | cairn.hci.named({'in': false}, 'id') }}"

    - name: Wait until the OSDs are empty
      cairn.hci.ceph_settle:
        empty: "{{ osd_map.osds | map(attribute='id') }}"
        wait: "{{ osd_timeout | default(86400) | int(86400) }}"
      when: osd_map.osds | length > 0 and not ansible_check_mode

- name: Stop the OSDs
  hosts: "{{ query('cairn.hci.decided', '_osds.hosts') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [osd/vars.yml]
  tasks:
    - name: Stop the OSDs
      cairn.hci.ceph_osd_daemon:
        daemons: "{{ osd_ids | cairn.hci.named({'running': false}, 'id') }}"

- name: Remove the OSDs from the cluster
  hosts: "{{ query('cairn.hci.decided', '_asked.storage_speaker') }}"
  gather_facts: false
  vars_files: [osd/vars.yml]
  tasks:
    # Only an empty OSD can be removed, and check mode empties none.
    - name: Remove the OSDs from the cluster
      cairn.hci.ceph_osd_map:
        osds: "{{ osd_ids | cairn.hci.named({'state': 'absent'}, 'id') }}"
      when: not ansible_check_mode

- name: Remove what is left of the OSDs
  hosts: "{{ query('cairn.hci.decided', '_osds.hosts') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [osd/vars.yml]
  vars:
    osd_erase: "{{ wipe | default(true) | string | default(true, true) | bool }}"
  tasks:
    - name: Name the disks that are erased
      ansible.builtin.import_tasks: osd/name_disks.yml
      when: osd_erase

    - name: Remove what is left of the OSDs
      cairn.hci.ceph_osd_daemon:
        # The database takes up room on a disk that stays.
        daemons: "{{ osd_ids | cairn.hci.named({'state': 'absent', 'wipe': osd_erase | ternary('all', 'db'), 'overwrite': osd_erase}, 'id') }}"
      when: not ansible_check_mode
