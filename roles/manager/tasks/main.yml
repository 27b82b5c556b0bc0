---
- name: Fail if there is no plan
  ansible.builtin.assert:
    that: inventory_hostname not in cairn_plan.nodes
    fail_msg: "{{ inventory_hostname }} is a node; use a VM as the manager, or another machine."
    quiet: true

- name: Get the state of the manager
  cairn.hci.node_info:
    packages: "{{ manager_packages + manager_optional_packages + lookup('cairn.hci.checked', 'manager_pxe') | ternary(['dnsmasq-base'], []) }}"
    digest_key: "{{ manager_digest_key }}"

- name: Fail if the manager's Debian is too old
  ansible.builtin.assert:
    that: cairn_node.release != 'bookworm'
    fail_msg: "{{ cairn_node.distribution_name }} is too old for the manager; upgrade {{ inventory_hostname }} to Debian 13."
    quiet: true

- name: Find out whether the manager has work
  cairn.hci.work_info:
    parts: [manager/work, manager/start, monitoring/server]
    unsure: "{{ lookup('cairn.hci.checked', 'preflight_all_roles', host=groups['nodes'] | first) }}"
  vars:
    ansible_pipelining: true # No key is written to a file on the controller.
  register: _manager_work
  no_log: true

- name: Install and configure the manager
  ansible.builtin.include_tasks: work.yml
  when: "'manager/work' in _manager_work.work"

- name: Give the manager the inventory of this run
  ansible.builtin.include_tasks: inventory.yml
  when: >-
    manager_compares and (not manager_is_ahead or manager_ignored | default(false) | bool) and manager_inventory.sha256 not in manager_last
    and not ansible_check_mode

# The run has only got here because its clone has that commit. The cluster doesn't change.
- name: Tell the manager that its latest commit is applied
  ansible.builtin.command: runuser -u cairn -- git --git-dir=/var/lib/cairn/inventory.git update-ref refs/applied {{ manager_last.split() | first }}
  changed_when: false
  when: manager_is_ahead and manager_applied and not manager_ignored | default(false) | bool and not ansible_check_mode

- name: Start the manager
  ansible.builtin.include_tasks: start.yml
  when: "'manager/start' in _manager_work.work"

# The callback cairn.hci.brief shows it at the end of a run that changed something.
- name: Add the console's address to the state of the cluster
  ansible.builtin.set_stats:
    data:
      cairn_cluster: "\n\nConsole: {{ manager_url }}{{ manager_login_hint }}"
