---
- name: Use an external cluster
  ansible.builtin.include_tasks: external.yml
  when: cairn_external

- name: Leave the rest to the administrator of an external cluster
  ansible.builtin.meta: end_role
  when: cairn_external

- name: Write the files of Ceph
  ansible.builtin.import_tasks: files.yml

# systemd-tmpfiles does this at boot. It isn't a handler, because a killed run would never reach that.
- name: Create the directory for ceph-crash
  ansible.builtin.file:
    path: /var/lib/ceph/crash/posted
    state: directory
    owner: ceph
    group: ceph
    mode: "0755"
  when: not cairn_node.ceph.crash_directory

- name: Set up the monitors
  ansible.builtin.import_tasks: mon.yml
  when: inventory_hostname in cairn_plan.nodes

- name: Set up the keys
  ansible.builtin.import_tasks: keys.yml

- name: Configure Ceph
  ansible.builtin.import_tasks: config.yml
  when: inventory_hostname in cairn_plan.nodes

- name: Encrypt the connections that are already open
  ansible.builtin.import_tasks: encrypt.yml

- name: Set up the Ceph managers
  ansible.builtin.import_tasks: mgr.yml

# Only now, when the new ones run, unless --limit has left those out.
- name: Remove the Ceph manager and monitor that are no longer needed
  ansible.builtin.include_tasks:
    file: retire.yml
    apply: {throttle: 1}
  when: inventory_hostname in cairn_plan.ceph.old_monitors and cairn_plan.ceph.new_monitors | difference(ansible_play_hosts) | length == 0

# Before the OSDs, so that new ones begin in the right place. An OSD that starts never moves its host.
- name: Put the nodes into their failure domains
  cairn.hci.ceph_location:
    locations: "{{ cairn_plan.ceph.locations }}"
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: cairn_plan.ceph.locations | length > 0 and inventory_hostname in cairn_plan.nodes

- name: Set up the OSDs
  ansible.builtin.import_tasks: osd.yml
