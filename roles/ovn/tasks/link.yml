---
- name: Link the routers' bridges to OVN
  cairn.hci.config_file:
    files:
      - path: /etc/systemd/network/06-cairn-ovn-{{ ovn_uplink }}.netdev
        content: "{{ lookup('ansible.builtin.template', 'uplink.netdev.j2') }}"
        unit: systemd-networkd.service
      - path: /etc/systemd/network/06-cairn-ovn-{{ ovn_uplink }}.network
        content: "{{ lookup('ansible.builtin.template', 'uplink.network.j2', template_vars={'name': 'ovn-' ~ ovn_uplink}) }}"
        unit: systemd-networkd.service
      - path: /etc/systemd/network/06-cairn-{{ ovn_uplink }}-ovn.network
        content: "{{ lookup('ansible.builtin.template', 'uplink.network.j2', template_vars={'name': ovn_uplink ~ '-ovn', 'bridge': ovn_uplink}) }}"
        unit: systemd-networkd.service
      - path: /etc/systemd/network/05-cairn-{{ ovn_uplink }}.network.d/cairn-ovn.conf
        content: "{{ lookup('ansible.builtin.template', 'uplink.conf.j2') }}"
        unit: systemd-networkd.service
  loop: "{{ ovn_uplinks }}"
  loop_control:
    loop_var: ovn_uplink
  notify: Reload systemd-networkd

- name: Remove the links of other bridges
  ansible.builtin.include_tasks: unlink.yml
  loop: "{{ _ovn_linked | difference(ovn_uplinks) }}"
  loop_control:
    loop_var: ovn_uplink
