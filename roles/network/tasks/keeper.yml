---
# The service that keeps the firewall and the security groups loaded. With _network_rules_stale, it reads their files again.
- name: Install cairn-protection
  cairn.hci.config_file:
    files:
      - path: /etc/systemd/system/cairn-protection.service
        content: "{{ lookup('ansible.builtin.file', 'cairn-protection.service', rstrip=false) }}"
        unit: cairn-protection.service
      - path: /usr/local/lib/cairn/protection.py
        content: "{{ 'programs.agent.protection' | cairn.hci.launcher(daemon=true) }}"
        unit: cairn-protection.service
      # Left by 1.1.
      - {path: /etc/systemd/system/nftables.service.d/cairn-protection.conf, state: absent}
      - {path: /etc/systemd/system/nftables.service.d/cairn-ovn.conf, state: absent}
  register: _network_keeper

- name: Load the rules
  ansible.builtin.systemd_service:
    name: cairn-protection.service
    state: restarted
    daemon_reload: true
    enabled: true
  when: _network_rules_stale or _network_keeper is changed or not cairn_node.services['cairn-protection.service'].ready
  register: _network_kept
  # In check mode, the unit may not be installed yet.
  failed_when: _network_kept is failed and not ansible_check_mode
