---
# ansible-playbook playbooks/replace_disk.yml -e osd=3 [-e device=/dev/disk/by-id/...] [-e later=true | -e wipe=true] [-e erase=false]
- name: Find the OSDs
  ansible.builtin.import_playbook: osd/find.yml

- name: Plan the replacement
  ansible.builtin.import_playbook: osd/plan.yml

- name: Move the data to other OSDs
  hosts: "{{ query('cairn.hci.decided', '_asked.storage_speaker') }}"
  gather_facts: false
  tasks:
    - name: Mark the OSDs out
      cairn.hci.ceph_osd_map:
        osds: "{{ _replacement.drain | cairn.hci.named({'in': false}, 'id') }}"
      when: _replacement.drain | length > 0

    - name: Wait until the OSDs are empty
      cairn.hci.ceph_settle:
        empty: "{{ _replacement.drain }}"
        wait: "{{ osd_timeout | default(86400) | int(86400) }}"
      when: _replacement.drain | length > 0 and not ansible_check_mode

- name: Stop the OSDs
  hosts: "{{ query('cairn.hci.decided', '_replacement.host') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Stop the OSDs
      cairn.hci.ceph_osd_daemon:
        daemons: "{{ _replacement.destroy | cairn.hci.named({'running': false}, 'id') }}"

- name: Destroy the OSDs
  hosts: "{{ query('cairn.hci.decided', '_asked.storage_speaker') }}"
  gather_facts: false
  vars_files: [osd/vars.yml]
  tasks:
    - name: Wait until the other OSDs serve all data
      cairn.hci.ceph_osd_map_info:
        id: "{{ osd_ids }}"
      register: osd_look
      until: osd_look.osds is defined and (osd_look.osds[0].safe or osd_look.osds[0].dispensable)
      retries: 60
      delay: 2
      when: _replacement.destroy | length > 0 and not ansible_check_mode

    - name: Destroy the OSDs, but keep their IDs
      cairn.hci.ceph_osd_map:
        osds: "{{ _replacement.destroy | cairn.hci.named({'state': 'destroyed'}, 'id') }}"
      when: not ansible_check_mode

- name: Recreate the OSDs
  hosts: "{{ query('cairn.hci.decided', '_replacement.host') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [osd/vars.yml]
  tasks:
    - name: Remove what is left of the old OSDs
      cairn.hci.ceph_osd_daemon:
        daemons: "{{ _replacement.clean | cairn.hci.named({'state': 'absent', 'wipe': _replacement.wipe}, 'id') }}"
      when: not ansible_check_mode

    - name: End the play if there is no new disk yet
      ansible.builtin.meta: end_play
      when: osd_later or ansible_check_mode

    - name: Recreate the OSDs
      ansible.builtin.include_role:
        name: cairn.hci.ceph
        tasks_from: osd.yml
      vars:
        _ceph_osd_ids: "{{ _replacement.create }}"
        _ceph_osd_device: "{{ _replacement.devices }}"
      when: _replacement.create | length > 0

- name: Fill the new disk
  hosts: "{{ query('cairn.hci.decided', '_asked.storage_speaker') }}"
  gather_facts: false
  vars_files: [osd/vars.yml]
  tasks:
    - name: End the play if there is no new disk yet
      ansible.builtin.meta: end_play
      when: osd_later or ansible_check_mode

    - name: Mark the OSDs in, and weight them by size
      cairn.hci.ceph_osd_map:
        osds: "{{ osd_ids | cairn.hci.named({'in': true, 'by_size': true}, 'id') }}"

    - name: Wait until all data has its copies
      cairn.hci.ceph_settle:
        # Ceph reports the crash of an OSD whose disk died for two weeks. Scrubs are late after much data was moved.
        ignore: [OSD_FLAGS, OSDMAP_FLAGS]
        wait: "{{ osd_timeout | default(86400) | int(86400) }}"

    - name: Get the state of the OSDs
      cairn.hci.ceph_osd_map_info:
        id: "{{ osd_ids }}"
      register: osd_made

    - name: Verify that the OSDs are new, up and in
      ansible.builtin.assert:
        that: osd_good | map(attribute='id') | sort == osd_ids | sort
        fail_msg: "Not all of {{ osd_names }} are recreated, up and in; see playbooks/status.yml and run this again."
        success_msg: "{{ (_replacement.done | length > 0) | ternary(osd_earlier, 'Recreated') }}: {{ osd_names }}. Ceph is healthy."
      vars:
        osd_good: "{{ osd_made.osds | selectattr('up') | selectattr('in') | rejectattr('uuid', 'in', _replacement.old_uuids) }}"
        osd_earlier: Completed the replacement that an earlier run had begun (to replace the disk once more, run this again)

# Only now, because it can take hours, and the data should have all its copies first.
- name: Erase the old disk
  hosts: "{{ query('cairn.hci.decided', '_replacement.host') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [osd/vars.yml]
  vars:
    osd_erase: "{{ erase | default(true) | string | default(true, true) | bool }}"
  tasks:
    - name: Name the disks that are erased
      ansible.builtin.import_tasks: osd/name_disks.yml
      when: osd_erase and _replacement.destroy | length > 0

    - name: Overwrite the data of the old OSDs
      cairn.hci.ceph_osd_daemon:
        daemons: "{{ osd_ids | cairn.hci.named({'overwrite': true}, 'id') }}"
      when: osd_erase and not ansible_check_mode

    - name: Show what to do next
      ansible.builtin.debug:
        msg: "Out of use: {{ osd_names }}. Swap the disks now, then run playbooks/replace_disk.yml again, without later=true."
      when: osd_later and not ansible_check_mode

- name: Complete the replacement
  hosts: "{{ query('cairn.hci.decided', '_asked.storage_speaker') }}"
  gather_facts: false
  vars_files: [osd/vars.yml]
  tasks:
    - name: Record that the replacement is complete
      cairn.hci.ceph_osd_map:
        osds: "{{ osd_ids | cairn.hci.named({'replacing': false}, 'id') }}"
      when: not (osd_later or ansible_check_mode)
