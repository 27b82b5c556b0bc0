---
# What the filter status_table needs besides cairn_node.
- name: Get the state of Pacemaker
  cairn.hci.ha_info:
  register: cairn_ha
  failed_when: false
  when: cairn_node is defined and cairn_node.ha.running

- name: Get the state of Ceph
  when: cairn_node is defined and (cairn_node.ceph.mon_store is not none or inventory_hostname in cairn_node.ceph.external.speakers | default([]))
  block:
    - name: Query the monitors
      cairn.hci.ceph_info:
        timeout: 10
      register: _status_ceph

    - name: Save the state of Ceph
      ansible.builtin.set_fact:
        cairn_ceph: "{{ _status_ceph.ceph }}"
  rescue:
    - name: Report that Ceph does not answer
      ansible.builtin.debug:
        msg: Ceph does not answer on {{ inventory_hostname }}.

- name: Get the expiry dates of the certificates
  cairn.hci.tls_certificate_info:
    name: "{{ groups['nodes'] }}"
    timeout: 10
  register: cairn_tls
  failed_when: false
  when: cairn_ceph is defined

- name: Get the state of the isolated networks
  cairn.hci.ovn_info:
  register: cairn_ovn
  failed_when: false
  when: network_isolated | default({}, true) | length > 0 and cairn_node is defined
