---
# It keeps its sessions, and starts the daemons that are new.
- name: Reload FRR
  ansible.builtin.systemd_service:
    name: frr.service
    state: reloaded
  # In check mode, it may not be installed yet.
  when: not (ansible_check_mode and 'frr' in cairn_node.missing_packages)
