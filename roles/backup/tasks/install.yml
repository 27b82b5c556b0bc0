---
- name: Install the library
  ansible.builtin.include_role:
    name: cairn.hci.cairn
    tasks_from: library

- name: Install the command cairn-backup
  cairn.hci.config_file:
    files: "{{ backup_command_files }}"

- name: Try new settings before they replace the working ones
  ansible.builtin.include_tasks: try.yml
  when: backup_wanted and not backup_opened and not ansible_check_mode

- name: Configure the programs
  cairn.hci.config_file:
    files: "{{ backup_files }}"
  # With pipelining, no password is written to a file on the controller.
  vars:
    ansible_pipelining: true
  register: _backup_files

# The manager shows its own sentences.
- name: Predict which backups and snapshots would expire
  ansible.builtin.include_tasks: expiring.yml
  when: ansible_check_mode and _powered_vms is undefined and _backup_files is changed and inventory_hostname == cairn_plan.speaker

- name: Set up the repository
  ansible.builtin.import_tasks: repository.yml
  when: backup_wanted

- name: Start the timers
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: restarted
    enabled: true
    daemon_reload: "{{ backup_units_are_due }}"
  loop: "{{ backup_timers }}"
  register: _backup_started
  # In check mode, the units may not be installed yet.
  failed_when: _backup_started is failed and not ansible_check_mode
  # What a timer starts reads the settings each time. The service behind the socket keeps the repository that it has opened.
  when: backup_units_are_due or (item.endswith('.socket') and not backup_opened)
