---
# Also for the manager.
- name: Install the library
  ansible.builtin.include_role:
    name: cairn.hci.cairn
    tasks_from: library

- name: Close our ports, and reserve the addresses of the cluster
  cairn.hci.firewall:
    ports: "{{ cairn_plan.firewall[network_is_node | ternary('nodes', 'manager')] }}"
    reserved: "{{ cairn_plan.protection.reserved if network_is_node else none }}"
    rollback_timeout: "{{ lookup('cairn.hci.checked', 'network_rollback_timeout', host=cairn_plan.speaker) }}"
  vars:
    network_is_node: "{{ inventory_hostname in cairn_plan.nodes }}"
  # A prediction names the ports that open and close.
  diff: "{{ ansible_check_mode or ansible_diff_mode }}"

- name: Keep the firewall loaded
  ansible.builtin.include_tasks: keeper.yml
  vars:
    _network_rules_stale: "{{ cairn_node.rules.firewall | default('') != 'loaded' }}"

- name: Remove the service for the tunnels of 1.2, which the firewall protects now
  when: "'/etc/systemd/system/cairn-ovn-tunnels.service' in cairn_node.files | default({}, true)"
  block:
    - name: Stop cairn-ovn-tunnels
      ansible.builtin.systemd_service: {name: cairn-ovn-tunnels.service, state: stopped, enabled: false}

    # Deleting a table that doesn't exist would fail, so create it first.
    - name: Unload its rules
      ansible.builtin.command: nft "table inet cairn_ovn; delete table inet cairn_ovn"
      changed_when: true

    - name: Remove its files
      cairn.hci.config_file:
        files:
          - {path: /etc/cairn/ovn.nft, state: absent}
          - {path: /usr/local/lib/cairn/tunnels.py, state: absent}
          - {path: /etc/systemd/system/cairn-ovn-tunnels.service, state: absent}
