---
# Included by the role vm when no VM uses OVN any more. An interrupted run may have removed some of it.
- name: Stop announcing networks
  ansible.builtin.include_role:
    name: cairn.hci.network
    tasks_from: frr
    rolespec_validate: false

- name: Remove the VMs in isolated networks from /etc/hosts
  ansible.builtin.blockinfile:
    path: /etc/hosts
    marker: "# {mark} cairn.hci VMs"
    state: absent

- name: Stop OVN
  ansible.builtin.systemd_service:
    name: ovn-controller.service
    state: stopped
    enabled: false
  register: _ovn_stopped
  failed_when: _ovn_stopped is failed and 'Could not find' not in _ovn_stopped.msg

- name: Find the configuration
  ansible.builtin.find:
    paths: [/etc/apt/apt.conf.d, /etc/default, /etc/needrestart, /etc/sysctl.d, /etc/systemd/network, /etc/systemd/system]
    patterns: ["*cairn*ovn*", ovn-nbctl]
    recurse: true
  register: _ovn_left

- name: Find the bridges of Open vSwitch
  ansible.builtin.command: ovs-vsctl --timeout=60 list-br
  register: _ovn_bridges
  changed_when: false
  failed_when: _ovn_bridges.rc != 0 and 'No such file' not in _ovn_bridges.msg | default('')

- name: Remove our bridges
  ansible.builtin.command: ovs-vsctl --timeout=60 del-br {{ item }}
  loop: "{{ _ovn_bridges.stdout_lines | default([]) | select('in', _ovn_ours) }}"
  changed_when: true

- name: Remove the links to the routers' bridges
  ansible.builtin.include_tasks: unlink.yml
  loop: "{{ _ovn_linked }}"
  loop_control:
    loop_var: ovn_uplink

# Others may use Open vSwitch for bridges of their own.
- name: Remove the packages and the databases
  ansible.builtin.apt:
    name: "{{ ['ovn-common'] + _ovn_alone | ternary(['openvswitch-common'], []) }}"
    state: absent
    purge: true
    lock_timeout: 600

- name: Remove the configuration
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ _ovn_own + _ovn_there + _ovn_alone | ternary(['/etc/openvswitch', '/var/lib/openvswitch'], []) }}"

# The play may fail before it ends.
- name: Remove the links from the network's configuration
  ansible.builtin.meta: flush_handlers
