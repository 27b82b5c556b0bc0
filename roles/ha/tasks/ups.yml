---
# upsmon starts power.py when the UPS of this node runs low.
- name: Stop monitoring the UPS
  ansible.builtin.systemd_service:
    name: nut-monitor.service
    state: stopped
    enabled: false
  when: ha_ups_list | length == 0 and cairn_node.services['nut-monitor.service'].enabled

- name: Install NUT
  ansible.builtin.apt:
    name: "{{ ['nut-client'] + ha_ups_local | ternary(['nut-server', 'nut-snmp'], []) }}"
    install_recommends: false
    lock_timeout: 600
    update_cache: true
  when:
    - ha_ups_list | length > 0 and not ha_ups_ready
    - not (ansible_check_mode and 'python3-apt' in cairn_node.missing_packages)

- name: Configure NUT
  cairn.hci.config_file:
    files: "{{ ha_ups_files }}"
  # With pipelining, no password is written to a file on the controller.
  vars:
    ansible_pipelining: true
  when: ha_ups_list | length > 0
  register: _ha_ups

- name: Monitor the UPS
  when: _ha_ups is changed or (ha_ups_list | length > 0 and not ha_ups_ready)
  block:
    - name: Start the drivers and the server of NUT
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: restarted
        enabled: true
      # The first one creates the units of the drivers.
      loop: "{{ ha_ups_local | ternary(['nut-driver-enumerator.service', 'nut-server.service'], []) }}"
      register: _ha_ups_server
      # In check mode, the units may not be installed yet.
      failed_when: _ha_ups_server is failed and not ansible_check_mode

    # Without the runtime, NUT would never call the battery low.
    - name: Wait until the UPS answers
      ansible.builtin.command: upsc {{ item.address }} {{ item.own | ternary('battery.runtime', 'ups.status') }}
      loop: "{{ ha_ups_list }}"
      register: _ha_ups_answer
      until: _ha_ups_answer is succeeded
      retries: 12
      delay: 5
      changed_when: false

    # A node that has shut down by itself stays off otherwise.
    - name: Have the BMC power the node on when the mains are back
      ansible.builtin.command: "{{ item }}"
      loop: [modprobe --all ipmi_si ipmi_devintf, ipmitool chassis policy always-on]
      register: _ha_ups_policy
      changed_when: _ha_ups_policy.rc | default(1) == 0
      # Without such a BMC, the firmware has the same setting.
      failed_when: false
      when: not ansible_check_mode

    - name: Show what to set in the firmware
      ansible.builtin.debug:
        msg: >-
          {{ inventory_hostname }} has no BMC that could power it on when the mains are back; set that in its firmware (restore on AC
          power loss).
      when: not ansible_check_mode and _ha_ups_policy.results[-1].rc | default(1) != 0

    - name: Start upsmon
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: "{{ (item == 'nut.target') | ternary('started', 'restarted') }}"
        enabled: true
      loop: [nut.target, nut-monitor.service]
      register: _ha_ups_monitor
      failed_when: _ha_ups_monitor is failed and not ansible_check_mode
