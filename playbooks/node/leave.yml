---
# Ceph, etcd and Corosync can't change the address of a member. So the node leaves, and site.yml lets it join again with its disks.
- name: Fail if the quorum needs this monitor
  cairn.hci.ceph_mon:
    name: "{{ inventory_hostname }}"
    state: absent
  check_mode: true
  changed_when: false
  when: ansible_facts.cairn_node.has_ceph and ansible_facts.cairn_node.ceph.external is none

- name: Fail if the majority of etcd needs this node
  cairn.hci.step:
    etcd_member:
      name: "{{ inventory_hostname }}"
      state: absent
  delegate_to: "{{ speaker }}"
  check_mode: true
  changed_when: false
  when: not ansible_facts.cairn_node.has_ceph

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

# Not ceph-osd.target: starting the OSDs would not start it, and later runs could not stop them with it.
- name: Stop the OSDs
  cairn.hci.ceph_osd_daemon:
    daemons: "{{ ansible_facts.cairn_node.ceph.osds | map(attribute='id') | cairn.hci.named({'running': false}, 'id') }}"
  when: ansible_facts.cairn_node.has_ceph and ansible_facts.cairn_node.ceph.external is none

- name: Leave the clusters of OVN's databases
  ansible.builtin.include_role:
    name: cairn.hci.ovn
    tasks_from: leave
  when: ansible_facts.cairn_node.ovn_databases

# Without this file, the node is not a member for preflight any more.
- name: Remove the configuration with the old address
  ansible.builtin.file:
    path: /etc/ceph/ceph.conf
    state: absent

# The same without Ceph. The node keeps its access to etcd, which has the records of its volumes.
- name: Remove the old address from /etc/hosts
  ansible.builtin.blockinfile:
    path: /etc/hosts
    marker: "# {mark} cairn.hci"
    state: absent
  when: not ansible_facts.cairn_node.has_ceph

- name: Continue with the old address in check mode, because the node has not left
  ansible.builtin.set_fact:
    network_storage_address: "{{ ansible_facts.cairn_node.hosts[inventory_hostname] }}"
  when: ansible_check_mode and inventory_hostname in ansible_facts.cairn_node.hosts
