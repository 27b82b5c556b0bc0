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
          # Its first start empties the ruleset, too, but doesn't start a unit that already runs.
          - path: /etc/systemd/system/nftables.service.d/cairn-protection.conf
            content: "[Service]\nExecStartPost=-/usr/bin/systemctl --no-block try-restart cairn-protection.service\n"
      register: _libvirt_protection

    - name: Load the rules
      ansible.builtin.systemd_service:
        name: cairn-protection.service
        state: "{{ (_libvirt_protection is changed) | ternary('reloaded', 'started') }}"
        daemon_reload: "{{ _libvirt_protection is changed }}"
        enabled: true
      when: _libvirt_protection is changed or not cairn_node.services['cairn-protection.service'].ready
      register: _libvirt_protected
      # In check mode, the unit may not be installed yet.
      failed_when: _libvirt_protected is failed and not ansible_check_mode

- name: Stop protecting VMs
  when: cairn_plan.protection is none
  block:
    - name: Unload the rules
      ansible.builtin.systemd_service:
        name: cairn-protection.service
        state: stopped
        enabled: false

    - name: Remove the rules
      cairn.hci.config_file:
        files:
          - {path: /etc/systemd/system/cairn-protection.service, state: absent}
          - {path: /etc/systemd/system/nftables.service.d/cairn-protection.conf, state: absent}
          - {path: /etc/cairn/protection.nft, state: absent}
          - {path: /etc/cairn/protection.json, state: absent}
