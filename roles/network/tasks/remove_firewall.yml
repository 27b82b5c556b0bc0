---
- name: Stop cairn-protection
  ansible.builtin.systemd_service:
    name: cairn-protection.service
    state: stopped
    enabled: false
  when: ansible_facts.cairn_node.services['cairn-protection.service'].enabled

# Deleting a table that doesn't exist would fail, so create it first.
- name: Unload the rules
  ansible.builtin.command:
    cmd: nft "table {{ item }}; delete table {{ item }}"
    removes: /usr/sbin/nft
  loop: [inet cairn_firewall, bridge cairn_firewall, bridge cairn_protection]

- name: Remove the rules
  cairn.hci.config_file:
    files:
      - {path: /etc/cairn/firewall.nft, state: absent}
      - {path: /etc/cairn/reserved.json, state: absent}
      - {path: /etc/cairn/protection.nft, state: absent}
      - {path: /etc/cairn/protection.json, state: absent}
