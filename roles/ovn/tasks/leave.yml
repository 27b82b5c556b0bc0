---
- name: Leave the clusters of the databases
  ansible.builtin.command: ovn-appctl -T 30 -t /run/ovn/ovn{{ item.name }}_db.ctl cluster/leave {{ item.schema }}
  loop: "{{ ovn_databases }}"
  register: _ovn_leaves
  changed_when: _ovn_leaves.rc == 0
  # An interrupted run may have done it. A server that has left doesn't start again.
  failed_when: _ovn_leaves.rc != 0 and _ovn_leaves.stderr is not search('unknown cluster|already in progress leaving|cannot connect')

- name: Have another member remove the node if its own servers don't run
  ansible.builtin.include_tasks: forget.yml
  vars:
    ovn_lost: "{{ {ovn_stopped: ovn_addresses[ovn_stopped]} }}"
  # Otherwise, forget.yml would run only once for several nodes.
  loop: "{{ [inventory_hostname] }}"
  loop_control:
    loop_var: ovn_stopped
  when: _ovn_leaves.results | selectattr('stderr', 'search', 'cannot connect') | length > 0

- name: Wait until the node has left OVN's databases
  ansible.builtin.command: ovsdb-client --timeout=60 wait unix:/run/ovn/ovn{{ item.name }}_db.sock {{ item.schema }} removed
  loop: "{{ _ovn_leaves.results | rejectattr('stderr', 'search', 'cannot connect') | map(attribute='item') }}"
  changed_when: false

# Before the servers stop: a later run could not ask them any more whether they have left.
- name: Remove the databases
  ansible.builtin.file:
    path: /var/lib/ovn/ovn{{ item.name }}_db.db
    state: absent
  loop: "{{ ovn_databases }}"

- name: Stop the databases
  ansible.builtin.systemd_service:
    name: ovn-central.service
    state: stopped
