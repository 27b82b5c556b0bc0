---
- name: Create the Ceph key for fencing
  cairn.hci.ceph_key:
    name: client.fence
    caps: {mon: 'allow r, allow command "osd blocklist", allow command "osd down"'}
    with_secret: true
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  no_log: true
  register: _ha_key
  when: not cairn_external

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
      {{ (ha_units + ha_files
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
    files: "{{ ha_guard_files }}"
  vars:
    ansible_pipelining: true
  register: _ha_guard

- name: Set up the watchdog
  ansible.builtin.include_tasks: watchdog.yml
  when: cairn_plan.ha.fencing and cairn_plan.ha.watchdog[inventory_hostname] is not none

- name: Disable the watchdog daemon
  ansible.builtin.systemd_service:
    name: "{{ ha_sbd }}"
    enabled: false
  when:
    - not cairn_plan.ha.fencing or cairn_plan.ha.watchdog[inventory_hostname] is none
    - cairn_node.services[ha_sbd].enabled

- name: Run the pending handlers
  ansible.builtin.meta: flush_handlers

- name: Start cairn-guard
  ansible.builtin.systemd_service:
    name: cairn-guard.service
    state: "{{ (_ha_guard is changed) | ternary('restarted', 'started') }}"
    enabled: true
  when: _ha_guard is changed or not cairn_node.services['cairn-guard.service'].ready
  register: _ha_guard_started
  # In check mode, the unit may not be installed yet.
  failed_when: _ha_guard_started is failed and not ansible_check_mode

- name: Start Pacemaker
  ansible.builtin.systemd_service:
    name: "{{ ha_service }}"
    state: started
    enabled: true
  when: _ha_config is changed or not cairn_node.services[ha_service].ready
  register: _ha_pacemaker
  # In check mode, the unit may not be installed yet.
  failed_when: _ha_pacemaker is failed and not ansible_check_mode

- name: Configure Pacemaker and fencing
  cairn.hci.cib:
    elements: "{{ cairn_plan.ha | cairn.hci.cib_elements }}"
    purge: true
    # They may return.
    keep: "{{ cairn_plan.absent | list }}"
  # Ansible evaluates this even if the role is skipped because of ha_enabled: false.
  delegate_to: "{{ (cairn_plan.ha.members | default([]) | rejectattr('remote') | first | default(cairn_plan.monitors | first)).name }}"
  run_once: true

- name: Set up the schedule
  ansible.builtin.include_tasks: schedule.yml
  when: ha_scheduled or '/etc/systemd/system/cairn-schedule.timer' in cairn_node.files | default({}, true)

# Last, because it fails if a UPS doesn't answer.
- name: Set up monitoring of the UPS
  ansible.builtin.include_tasks: ups.yml
  when: cairn_plan.ha.ups[inventory_hostname] is not none
