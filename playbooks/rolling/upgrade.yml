---
# Upgrades one node. It carries a mark in Pacemaker from the first step to the last, so that the next run continues with it.
- name: Announce the point of no return
  ansible.builtin.debug:
    msg: >-
      {{ inventory_hostname }} has the last
      {{ 'monitor of Ceph 16' if ansible_facts.cairn_node.ceph.mon_store else 'etcd 3.4' if ansible_facts.cairn_node.etcd.member else 'Pacemaker 2' }}.
      Once it is upgraded, no node can go back to Debian 12.
  when: inventory_hostname == _upgrade.last

- name: Record that this node is being upgraded
  cairn.hci.cluster_node:
    name: "{{ inventory_hostname }}"
    attributes: "{{ {campaign: 'begun'} }}"
  delegate_to: "{{ speaker }}"
  register: upgrade_marked

- name: Check whether an interrupted run has installed Debian 13
  ansible.builtin.stat:
    path: /run/cairn-upgraded
  delegate_to: "{{ item }}"
  loop: "{{ upgrade_systems }}"
  register: upgrade_installed

- name: Take the node out of service
  ansible.builtin.import_tasks: leave.yml
  vars:
    # Pacemaker 3 doesn't let the last old node back in after a reboot.
    rolling_may_be_offline: ["{{ inventory_hostname }}"]
  when:
    - upgrade_systems | intersect(_upgrade.old) | length > 0
    # Ceph may not get healthy before the pending reboot.
    - upgrade_rebooting | length == 0 or upgrade_marked.nodes[0].availability != 'drained'

- name: Upgrade the node and its storage VM
  ansible.builtin.include_tasks: upgrade_system.yml
  loop: "{{ upgrade_systems }}"
  loop_control: {loop_var: upgrade_system}

- name: Adapt the store to Debian 13
  ansible.builtin.import_tasks: ../store/part.yml
  vars: {store_part: upgraded}

- name: Return the node to service
  ansible.builtin.import_tasks: rejoin.yml
