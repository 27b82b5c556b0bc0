---
- name: Create or renew the certificate authority
  cairn.hci.step:
    etcd_authority:
      fsid: "{{ cairn_plan.fsid }}"
      replace: "{{ _etcd_replace | default(omit) }}"
      replace_before: "{{ _etcd_replace_before | default(omit) }}"
  # With pipelining, no key is written to a file on the controller.
  vars:
    ansible_pipelining: true
  delegate_to: "{{ cairn_plan.etcd.seed }}"
  run_once: true
  no_log: true
  register: _etcd_authority

- name: Issue the nodes' certificates
  cairn.hci.step:
    etcd_certificate:
      name: "{{ inventory_hostname }}"
      addresses: "{{ cairn_plan.addresses[inventory_hostname].values() | select }}"
      # In check mode, there may be no authority yet.
      authority: "{{ _etcd_authority.authorities[0].secret | default('') }}"
  vars:
    ansible_pipelining: true

- name: Start the members, or restart them one at a time
  cairn.hci.step:
    etcd_member:
      name: "{{ inventory_hostname }}"
      address: "{{ etcd_address }}"
      peers: "{{ etcd_peers }}"
      election_ms: "{{ etcd_election_ms }}"
      found: "{{ etcd_founds }}"
  throttle: 1
  when: inventory_hostname in etcd_members and (cairn_node.etcd.member is not none or etcd_founds)
