---
- name: Prevent Corosync and Pacemaker from starting too early
  ansible.builtin.include_role:
    name: cairn.hci.ha
    tasks_from: units
  when: cairn_plan.ha is not none and inventory_hostname in cairn_plan.nodes

- name: Prevent etcd from starting too early
  ansible.builtin.include_role:
    name: cairn.hci.etcd
    tasks_from: units
  when: cairn_plan.ceph is none and inventory_hostname in cairn_plan.nodes

- name: Prevent the exporters from answering everybody
  ansible.builtin.include_role:
    name: cairn.hci.monitoring
    tasks_from: units
  when: cairn_monitored and inventory_hostname in cairn_plan.nodes

- name: Prevent OVN from starting too early
  ansible.builtin.include_role:
    name: cairn.hci.ovn
    tasks_from: units
  when: cairn_plan.ovn is not none and inventory_hostname in cairn_plan.nodes

- name: Mark FRR as ours
  ansible.builtin.include_role:
    name: cairn.hci.network
    tasks_from: units
  when: (cairn_plan.ovn is not none or cairn_plan.evpn is not none) and inventory_hostname in cairn_plan.nodes

# Debian's own instance would write the whole journal once more, to /var/log.
- name: Keep rsyslog's own service off
  ansible.builtin.systemd_service: {name: rsyslog.service, masked: true}
  when: "'rsyslog' in base_missing_packages and __base_syslog is truthy"

# The apt-get of a killed run may still be at work, and a power cut leaves packages half installed.
- name: Finish an interrupted package installation
  ansible.builtin.command: dpkg --configure -a --force-confdef --force-confold
  environment:
    DEBIAN_FRONTEND: noninteractive
  register: _base_dpkg
  until: "'locked by another process' not in _base_dpkg.stderr"
  retries: 120
  delay: 5
  # Packages with missing dependencies can't be configured yet; apt fixes them below.
  failed_when: "'locked by another process' in _base_dpkg.stderr"
  changed_when: true
  when: cairn_node.packages_interrupted

# The apt module's check mode fails on a bare node, which has no python3-apt.
- name: Show which packages would be installed
  ansible.builtin.debug:
    msg: "{{ base_missing_packages | join(' ') }}"
  changed_when: true
  when:
    - ansible_check_mode
    - base_missing_packages | length > 0

- name: Announce the longest task of a first run
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }}: installing {{ base_missing_packages | length }} packages and their dependencies"
  when: not ansible_check_mode and base_missing_packages | length > 0

# Without cache_valid_time, for which the empty lists of a newly built image are up to date.
- name: Install the packages of all roles
  ansible.builtin.apt:
    name: "{{ base_missing_packages }}"
    state: "{{ cairn_node.packages_interrupted | ternary('fixed', 'present') }}"
    install_recommends: false
    lock_timeout: 600
    update_cache: true
  environment:
    DEBIAN_FRONTEND: noninteractive
  when:
    - not ansible_check_mode
    - base_missing_packages | length > 0
