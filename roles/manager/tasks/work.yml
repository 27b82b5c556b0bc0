---
- name: Find a package source for Grafana
  ansible.builtin.include_role:
    name: cairn.hci.monitoring
    tasks_from: grafana_source
  when: lookup('cairn.hci.checked', 'monitoring_grafana')

# Debian starts them with their packages, as a cluster of their own. The manager only needs the command crm_simulate.
- name: Keep Corosync and Pacemaker off
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    masked: true
  loop: [corosync.service, pacemaker.service]
  when: "'pacemaker-cli-utils' in cairn_node.missing_packages"

- name: Install missing packages
  ansible.builtin.include_role:
    name: cairn.hci.base
    tasks_from: packages
  when: cairn_node.missing_packages | length > 0 or cairn_node.packages_interrupted

- name: Send the journal where the nodes do
  ansible.builtin.include_role:
    name: cairn.hci.base
    tasks_from: journal

# The rest can't be predicted without the packages.
- name: Set up the manager
  ansible.builtin.include_tasks: setup.yml
  when: not (ansible_check_mode and cairn_node.missing_packages | length > 0)
