---
- name: Install the service that runs and migrates the VMs
  cairn.hci.config_file:
    files:
      - path: /usr/local/lib/cairn/migration.json
        content: "{{ migration_settings | to_json(sort_keys=true) }}\n"
      - path: /usr/local/lib/cairn/migrate.py
        content: "{{ 'programs.vms.service' | cairn.hci.launcher }}"
      - path: /usr/local/lib/cairn/dump.py
        content: "{{ 'programs.vms.dump' | cairn.hci.launcher }}"
      - path: /usr/local/lib/cairn/receive.py
        content: "{{ 'verbs.move_to_cluster.gate' | cairn.hci.launcher }}"
      - path: /etc/systemd/system/cairn-migrate.service
        content: "{{ lookup('ansible.builtin.file', 'cairn-migrate.service', rstrip=false) }}"
  vars:
    migration_settings:
      pause_ms: "{{ lookup('cairn.hci.checked', 'ha_migration_pause_ms') }}"
      streams: "{{ lookup('cairn.hci.checked', 'ha_migration_streams') }}"
      start_timeout: "{{ lookup('cairn.hci.checked', 'ha_start_timeout') }}"
      restart: "{{ lookup('cairn.hci.checked', 'ha_drain_restarts') }}"

- name: Start cairn-migrate
  ansible.builtin.systemd_service:
    name: cairn-migrate.service
    state: started
    enabled: true
  when: not cairn_node.services['cairn-migrate.service'].ready
  register: _ha_migrate
  # In check mode, the unit may not be installed yet.
  failed_when: _ha_migrate is failed and not ansible_check_mode
