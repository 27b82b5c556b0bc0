---
# Before the guests start, which would disturb it. The name of the run is random, and serves as the token.
- name: Start the probes of the benchmark
  cairn.hci.step:
    benchmark_probe:
      addresses: "{{ _selftest_own.benchmark }}"
      token: "{{ _selftest_plan.run }}"
  register: _selftest_started
  failed_when: false
  ignore_unreachable: true
  ignore_errors: true
  when: "'benchmark' in _selftest_plan.parts and not ansible_check_mode"

- name: Measure one path or disk at a time
  cairn.hci.benchmark:
    probes: "{{ dict(ansible_play_hosts | zip(_selftest_nodes | map(attribute='_selftest_started.endpoints', default={}))) }}"
    token: "{{ _selftest_plan.run }}"
    nodes: "{{ [] if _selftest_plan.external else ansible_play_hosts }}"
    storage: "{{ not _selftest_plan.main_pool }}"
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_measured
  run_once: true
  failed_when: false
  ignore_unreachable: true
  ignore_errors: true
  when: "'benchmark' in _selftest_plan.parts and not ansible_check_mode"

- name: Judge disks and links
  cairn.hci.selftest: {step: benchmark, state: "{{ _selftest_run.state }}", answers: "{{ _selftest_measured }}"}
  register: _selftest_run
  run_once: true
