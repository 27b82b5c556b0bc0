---
# Ceph, etcd and Corosync can't change the address of a member. So the node leaves, and site.yml lets it join again with its disks.
- name: Fail if the store's quorum needs this node
  ansible.builtin.import_tasks: ../store/part.yml
  vars: {store_part: can_leave}

- name: Take the node out of service
  ansible.builtin.include_tasks: ../rolling/leave.yml
  # An interrupted run may have stopped it already.
  when: ansible_facts.cairn_node.ha.running or ansible_facts.cairn_node.ha.remote

- name: Wait until the storage is healthy (without high availability)
  ansible.builtin.include_tasks: ../rolling/healthy.yml
  when: not (ansible_facts.cairn_node.ha.running or ansible_facts.cairn_node.ha.remote) and ansible_facts.cairn_node.ceph.osds_run

- name: Remove the node's Ceph manager and monitor
  ansible.builtin.include_role:
    name: cairn.hci.ceph
    tasks_from: retire
  when: ansible_facts.cairn_node.ceph.mon_store is not none

- name: Stop Pacemaker and Corosync
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: stopped
  loop: "{{ ansible_facts.cairn_node.ha.services | reverse }}"

- name: Stop the daemons that have the node's data
  ansible.builtin.import_tasks: ../store/part.yml
  vars: {store_part: stop_osds}

- name: Leave the clusters of OVN's databases
  ansible.builtin.include_role:
    name: cairn.hci.ovn
    tasks_from: leave
  when: ansible_facts.cairn_node.ovn_databases

- name: Remove the old address from the store's settings
  ansible.builtin.import_tasks: ../store/part.yml
  vars: {store_part: left}

- name: Continue with the old address in check mode, because the node has not left
  ansible.builtin.set_fact:
    network_storage_address: "{{ ansible_facts.cairn_node.hosts[inventory_hostname] }}"
  when: ansible_check_mode and inventory_hostname in ansible_facts.cairn_node.hosts
