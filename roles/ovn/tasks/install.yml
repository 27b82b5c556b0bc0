---
- name: Configure the links to the bridges
  ansible.builtin.import_tasks: link.yml

- name: Configure OVN
  cairn.hci.config_file:
    files: "{{ ovn_files }}"
  register: _ovn_files

- name: Create the links
  ansible.builtin.meta: flush_handlers

- name: Finish leaving the clusters of the databases
  ansible.builtin.include_tasks: leave.yml
  when: cairn_node.ovn_left

- name: Set up the databases
  ansible.builtin.include_tasks: databases.yml
  when: ovn_lacking | length > 0 and not ansible_check_mode

- name: Start OVN
  ansible.builtin.systemd_service:
    name: "{{ ovn_service }}.service"
    state: restarted
  loop: "{{ ovn_services }}"
  loop_control:
    loop_var: ovn_service
  when: >-
    not cairn_node.services[ovn_service ~ '.service'].running
    or _ovn_files.files | selectattr('changed') | selectattr('path', 'search', ovn_service) | length > 0
    or (ovn_service == 'ovn-controller' and _ovn_switch_differs)
  register: _ovn_started
  # In check mode, the units may not be installed yet.
  failed_when: _ovn_started is failed and not ansible_check_mode

- name: Wait until the new members have joined
  ansible.builtin.command: ovsdb-client --timeout=60 wait unix:/run/ovn/ovn{{ item.name }}_db.sock {{ item.schema }} connected
  loop: "{{ ovn_databases }}"
  changed_when: false
  when: inventory_hostname in ovn_lacking

# A member that has no monitor any more could cost the databases their majority while Ceph still has one. But without the new members, which
# --limit may have left out, those that stay could lack it, too.
- name: Give up the databases
  ansible.builtin.include_tasks: leave.yml
  when: >-
    cairn_node.ovn_databases and inventory_hostname not in cairn_plan.ovn.central
    and ovn_lacking | difference(ansible_play_hosts) | length == 0

- name: Announce the networks to your own routers
  ansible.builtin.include_role:
    name: cairn.hci.network
    tasks_from: frr
    rolespec_validate: false
  when: lookup('cairn.hci.checked', 'network_bgp') is truthy
