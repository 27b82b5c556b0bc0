---
- name: Restart the manager if its configuration has changed
  ansible.builtin.meta: flush_handlers

- name: Start the manager
  ansible.builtin.systemd_service:
    name: cairn-manager.service
    state: started
    enabled: true
  when:
    - not cairn_node.services['cairn-manager.service'].ready
    - not (ansible_check_mode and cairn_node.missing_packages | length > 0)
  # The first run may have been interrupted before its handlers.
  notify: Reload SSH

- name: Start or stop serving the installer by PXE
  ansible.builtin.include_tasks: pxe.yml
  when: lookup('cairn.hci.checked', 'manager_pxe') or manager_pxe_unit in cairn_node.files

# It also installs the library, for the modules of later runs.
- name: Set up the firewall
  ansible.builtin.include_role:
    name: cairn.hci.network
    tasks_from: firewall
