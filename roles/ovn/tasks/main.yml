---
- name: Set up OVN
  ansible.builtin.include_tasks: install.yml
  when: cairn_plan.ovn is not none

- name: Stop announcing networks
  ansible.builtin.include_role:
    name: cairn.hci.network
    tasks_from: frr
    rolespec_validate: false
  when:
    - cairn_plan.ovn is not none and not lookup('cairn.hci.checked', 'network_bgp')
    - "'/etc/systemd/system/frr.service.d/cairn.conf' in cairn_node.files | default({}, true)"
