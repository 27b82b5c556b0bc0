---
- name: Configure the isolated networks
  cairn.hci.ovn_network:
    plan: "{{ cairn_plan.ovn }}"
  run_once: true
  register: _vm_networks
  # A prediction names the rules that open and close.
  diff: "{{ ansible_check_mode or ansible_diff_mode }}"
  # The databases refuse a change while they elect another leader.
  retries: 2

# So that Ansible can reach them through any node.
- name: Add the VMs in isolated networks to /etc/hosts
  ansible.builtin.blockinfile:
    path: /etc/hosts
    marker: "# {mark} cairn.hci VMs"
    block: |
      {% for vm, addresses in _vm_networks.addresses | dictsort %}
      {% for address in addresses %}
      {{ address }} {{ vm }}
      {% endfor %}
      {% endfor %}
