---
- name: Install the keys, settings and programs
  ansible.builtin.import_tasks: configure.yml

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

- name: Watch the links and the OSDs
  ansible.builtin.import_tasks: lookout.yml
  when: "'osd' in ha_store.daemons"

- name: Put the OSDs into maintenance at a shutdown
  ansible.builtin.import_tasks: maintenance.yml
  when: "'osd' in ha_store.daemons"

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
  delegate_to: "{{ ha_member }}"
  run_once: true

- name: Let the store say which node has each VM
  cairn.hci.step:
    changeover: {}
  delegate_to: "{{ ha_member }}"
  run_once: true

- name: Remove the agent that ran each VM in the releases 1.x
  cairn.hci.config_file:
    files:
      - {path: /usr/lib/ocf/resource.d/cairn/vm, state: absent}
      - {path: /usr/local/lib/cairn/vm.py, state: absent}
      - {path: /usr/local/lib/cairn/tpm.py, state: absent}

- name: Set up the schedule
  ansible.builtin.include_tasks: schedule.yml
  when: ha_scheduled or '/etc/systemd/system/cairn-schedule.timer' in cairn_node.files | default({}, true)

# Last, because it fails if a UPS doesn't answer.
- name: Set up monitoring of the UPS
  ansible.builtin.include_tasks: ups.yml
  when: cairn_plan.ha.ups[inventory_hostname] is not none
