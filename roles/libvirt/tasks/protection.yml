---
- name: Write the rules of the security groups
  cairn.hci.config_file:
    files:
      - path: /etc/cairn/protection.nft
        content: "{{ lookup('ansible.builtin.template', 'protection.nft.j2') }}"
        unit: cairn-protection.service
        state: "{{ libvirt_protects | ternary('present', 'absent') }}"
      - path: /etc/cairn/protection.json
        content: "{{ cairn_plan.protection.interfaces | to_json }}"
        state: "{{ libvirt_protects | ternary('present', 'absent') }}"
  vars:
    libvirt_protects: "{{ cairn_plan.protection.members | length > 0 }}"
  register: _libvirt_protection
  # A prediction names the rules that open and close.
  diff: "{{ ansible_check_mode or ansible_diff_mode }}"

- name: Keep them loaded
  ansible.builtin.include_role:
    name: cairn.hci.network
    tasks_from: keeper
    rolespec_validate: false
  vars:
    _network_rules_stale: "{{ _libvirt_protection is changed or cairn_node.rules.protection | default('') != 'loaded' }}"

# Deleting a table that doesn't exist would fail, so create it first.
- name: Unload the rules, which no VM needs any more
  ansible.builtin.command: >-
    nft "table bridge cairn_protection; delete table bridge cairn_protection; table inet cairn_protection; delete table inet cairn_protection"
  changed_when: true
  when: cairn_plan.protection.members | length == 0
