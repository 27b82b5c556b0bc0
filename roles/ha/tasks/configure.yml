---
- name: Create the Ceph key for fencing
  cairn.hci.ceph_key:
    name: client.fence
    caps:
      mon: >-
        allow r, allow command "osd blocklist", allow command "osd down", allow command "osd primary-affinity",
        allow command "osd set-group" with flags=noout, allow command "osd unset-group" with flags=noout
    with_secret: true
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  no_log: true
  register: _ha_key
  when: "'mon' in ha_store.daemons"

- name: Read the secret from which the keys are derived (without Ceph)
  cairn.hci.step:
    etcd_authority:
      fsid: "{{ cairn_plan.fsid }}"
  # Only the role etcd changes it.
  check_mode: true
  changed_when: false
  vars:
    ansible_pipelining: true
  delegate_to: "{{ cairn_plan.etcd.seed | default(cairn_plan.speaker) }}"
  run_once: true
  no_log: true
  register: _ha_authority
  failed_when: _ha_authority is failed or not (ansible_check_mode or _ha_authority.authorities[0].token is defined)
  when: "'etcd' in ha_store.daemons"

- name: Install the library
  ansible.builtin.include_role:
    name: cairn.hci.cairn
    tasks_from: library

# Corosync can't change the address of a node that it knows, so it must forget the node first. The node itself is stopped.
- name: Let Corosync forget the nodes whose address changes
  ansible.builtin.include_tasks: forget.yml
  when: ha_moved | length > 0 and cairn_node.ha.running

- name: Stop a pacemaker_remote that was started without this cluster's settings
  ansible.builtin.systemd_service:
    name: "{{ ha_service }}"
    state: stopped
  when: ha_remote and cairn_node.services[ha_service].running and not cairn_node.ha.settings

- name: Configure Corosync and Pacemaker, and install the agents and BMC passwords
  cairn.hci.config_file:
    files: >-
      {{ (ha_units + ha_store_files + ha_files
          + ha_remote | ternary([], hostvars | cairn.hci.password_files(cairn_plan.nodes)
                                    + ha_corosync_files | map('combine', {'unit': 'corosync.service'})))
         | rejectattr('path', 'in', ha_kept_keys) }}
  # With pipelining, no key is written to a file on the controller.
  vars:
    ansible_pipelining: true
  register: _ha_config
  notify: Reload Corosync

- name: Install cairn-guard
  cairn.hci.config_file:
    files: "{{ ha_store_key_files + ha_guard_files }}"
  vars:
    ansible_pipelining: true
  register: _ha_guard

# After the settings, which it needs, and before the resources, which wait for it.
- name: Set up the service of the VMs
  ansible.builtin.import_tasks: service.yml
