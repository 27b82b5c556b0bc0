---
- name: Protect the VMs
  when: cairn_plan.protection is not none
  block:
    - name: Write the rules
      cairn.hci.config_file:
        files:
          - path: /etc/cairn/protection.nft
            content: "{{ lookup('ansible.builtin.template', 'protection.nft.j2') }}"
            unit: cairn-protection.service
          - path: /etc/cairn/protection.json
            content: "{{ cairn_plan.protection.interfaces | to_json }}"
          - path: /etc/systemd/system/cairn-protection.service
            content: "{{ lookup('ansible.builtin.file', 'cairn-protection.service', rstrip=false) }}"
            unit: cairn-protection.service
          - path: /usr/local/lib/cairn/protection.py
            content: "{{ 'agent.protection' | cairn.hci.launcher(daemon=true) }}"
            unit: cairn-protection.service
          # Left by 1.1.
          - {path: /etc/systemd/system/nftables.service.d/cairn-protection.conf, state: absent}
      register: _libvirt_protection
      # A prediction names the rules that open and close.
      diff: "{{ ansible_check_mode or ansible_diff_mode }}"

    - name: Load the rules
      ansible.builtin.systemd_service:
        name: cairn-protection.service
        state: "{{ libvirt_rules_stale | ternary('restarted', 'started') }}"
        daemon_reload: true
        enabled: true
      vars:
        libvirt_rules_stale: "{{ _libvirt_protection is changed or cairn_node.rules.protection | default('') != 'loaded' }}"
      when: libvirt_rules_stale or not cairn_node.services['cairn-protection.service'].ready
      register: _libvirt_protected
      # In check mode, the unit may not be installed yet.
      failed_when: _libvirt_protected is failed and not ansible_check_mode

- name: Stop protecting VMs
  when: cairn_plan.protection is none
  block:
    - name: Stop cairn-protection
      ansible.builtin.systemd_service:
        name: cairn-protection.service
        state: stopped
        enabled: false

    # Deleting a table that doesn't exist would fail, so create it first.
    - name: Unload the rules
      ansible.builtin.command: >-
        nft "table bridge cairn_protection; delete table bridge cairn_protection; table inet cairn_protection; delete table inet cairn_protection"
      changed_when: true

    - name: Remove the rules
      cairn.hci.config_file:
        files:
          - {path: /etc/systemd/system/cairn-protection.service, state: absent}
          - {path: /etc/systemd/system/nftables.service.d/cairn-protection.conf, state: absent}
          - {path: /usr/local/lib/cairn/protection.py, state: absent}
          - {path: /etc/cairn/protection.nft, state: absent}
          - {path: /etc/cairn/protection.json, state: absent}
