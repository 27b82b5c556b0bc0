---
# One FRR speaks EVPN and announces the isolated networks, so the role ovn includes this, too.
- name: Find out whether FRR is ours, and speaks EVPN
  ansible.builtin.stat:
    path: "{{ item }}"
  loop: ["{{ __network_frr_unit.path }}", "{{ __network_evpn_files[-1].path }}"]
  register: __network_marks

# A reload would for a moment leave the routes without their origin. The other nodes would take them, and then drop this one from their flood lists.
- name: Stop speaking EVPN
  ansible.builtin.systemd_service:
    name: frr.service
    state: stopped
  when: __network_marks.results[1].stat.exists and cairn_plan.evpn is none
  register: __network_stopped
  failed_when: __network_stopped is failed and 'Could not find' not in __network_stopped.msg

- name: Remove FRR
  ansible.builtin.apt:
    name: frr
    state: absent
    purge: true
    lock_timeout: 600
  when: __network_marks.results[0].stat.exists and not __network_frr

- name: Configure FRR
  when: __network_frr
  block:
    - name: Find out whether the node forwards packets
      ansible.builtin.command: sysctl --ignore --values net.ipv4.ip_forward net.ipv6.conf.all.forwarding
      changed_when: false
      check_mode: false
      register: __network_forwarding

    - name: Write the configuration of FRR
      cairn.hci.config_file:
        files: "{{ __network_frr_files + (cairn_plan.evpn is none) | ternary([], __network_evpn_files) }}"
      # With pipelining, no password is written to a file on the controller.
      vars:
        ansible_pipelining: true
      notify: Reload FRR

    - name: Let FRR read it
      ansible.builtin.meta: flush_handlers

    - name: Start FRR
      ansible.builtin.systemd_service:
        name: frr.service
        state: started
      when: not (ansible_check_mode and 'frr' in cairn_node.missing_packages)

- name: Remove the configuration
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: absent
  loop: "{{ __network_frr | ternary([], [__network_frr_unit]) + __network_evpn_files }}"
  loop_control:
    label: "{{ item.path }}"
  when: cairn_plan.evpn is none and __network_marks.results | selectattr('stat.exists') | length > __network_frr | int
