---
# These tasks never fail: the last one makes results of what they have registered.
- name: Hold the first ports for live migration open
  cairn.hci.step:
    selftest_probe:
      step: listen
      address: "{{ _selftest_own.address }}"
  register: _selftest_held
  failed_when: false
  ignore_unreachable: true
  ignore_errors: true
  when: _selftest_own.migration | length > 0

- name: Ask the next node's BMC, send packets to the neighbors, and write to the pools
  cairn.hci.step:
    selftest_probe:
      step: probe
      bmc: >-
        {{ {'name': _selftest_own.bmc, 'address': _selftest_bmc.address, 'user': _selftest_bmc.user, 'password': _selftest_bmc.password}
           if _selftest_own.bmc else omit }}
      packets: "{{ _selftest_own.packets }}"
      size: "{{ _selftest_plan.storage.size }}"
      migration: "{{ _selftest_own.migration }}"
      pools: "{{ _selftest_own.pools }}"
      held: "{{ dict(ansible_play_hosts | zip(_selftest_nodes | map(attribute='_selftest_held.ports', default=[]))) }}"
  # With pipelining, no BMC password is written to a file on the controller.
  vars:
    ansible_pipelining: true
  register: _selftest_probed
  failed_when: false
  ignore_unreachable: true
  ignore_errors: true
  when: _selftest_own.bmc is not none or _selftest_own.packets | length > 0 or _selftest_own.migration | length > 0 or _selftest_own.pools | length > 0

- name: Judge BMCs, packets and ports
  cairn.hci.selftest:
    step: probes
    state: "{{ _selftest_run.state }}"
    answers: "{{ dict(ansible_play_hosts | zip(_selftest_nodes | map(attribute='_selftest_probed'))) }}"
    listeners: "{{ dict(ansible_play_hosts | zip(_selftest_nodes | map(attribute='_selftest_held'))) }}"
  register: _selftest_run
  run_once: true
