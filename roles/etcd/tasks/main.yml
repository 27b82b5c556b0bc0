---
- name: Install the unit's settings
  ansible.builtin.import_tasks: units.yml
  when: cairn_plan.etcd is not none

- name: Install the certificates, and run the members that exist
  ansible.builtin.import_tasks: certificates.yml

- name: Let the new members join, one at a time
  cairn.hci.step:
    etcd_member:
      name: "{{ inventory_hostname }}"
      address: "{{ etcd_address }}"
      peers: "{{ etcd_peers }}"
      election_ms: "{{ etcd_election_ms }}"
  throttle: 1
  when: inventory_hostname in etcd_members and cairn_node.etcd.member is none and not etcd_founds

# From here on, the node's programs use the store.
- name: Tell the nodes where the members are
  cairn.hci.config_file:
    path: /etc/cairn/etcd.json
    content: "{{ {'fsid': cairn_plan.fsid, 'home': cairn_plan.vm_pool, 'members': etcd_members} | to_nice_json(sort_keys=true) }}\n"

- name: Remove the former members
  cairn.hci.step:
    etcd_member:
      members: "{{ etcd_former | cairn.hci.named({'state': 'absent'}) }}"
      peers: "{{ etcd_peers }}"
  delegate_to: "{{ cairn_plan.etcd.seed }}"
  run_once: true
  when: etcd_former | length > 0

- name: Delete the data of the former members
  cairn.hci.step:
    etcd_member:
      name: "{{ inventory_hostname }}"
      state: absent
  throttle: 1
  when: inventory_hostname not in etcd_members and cairn_node.etcd.member is not none
