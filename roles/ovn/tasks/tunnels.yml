---
- name: Install the library
  ansible.builtin.include_role:
    name: cairn.hci.cairn
    tasks_from: library

- name: Write the rules for the tunnels
  cairn.hci.config_file:
    files:
      - path: /etc/cairn/ovn.nft
        content: "{{ lookup('ansible.builtin.file', 'ovn.nft', rstrip=false) }}"
        unit: cairn-ovn-tunnels.service
      - path: /usr/local/lib/cairn/tunnels.py
        content: "{{ 'agent.protection' | cairn.hci.launcher(daemon=true) }}"
        unit: cairn-ovn-tunnels.service
      - path: /etc/systemd/system/cairn-ovn-tunnels.service
        content: "{{ lookup('ansible.builtin.file', 'cairn-ovn-tunnels.service', rstrip=false) }}"
        unit: cairn-ovn-tunnels.service
      # Left by 1.1.
      - {path: /etc/systemd/system/nftables.service.d/cairn-ovn.conf, state: absent}
  register: _ovn_rules

- name: Protect the tunnels between the nodes
  ansible.builtin.systemd_service:
    name: cairn-ovn-tunnels.service
    state: restarted
    daemon_reload: true
    enabled: true
  when: _ovn_rules is changed or not cairn_node.services['cairn-ovn-tunnels.service'].ready or cairn_node.rules.ovn | default('') != 'loaded'
  register: _ovn_protected
  # In check mode, the unit may not be installed yet.
  failed_when: _ovn_protected is failed and not ansible_check_mode
