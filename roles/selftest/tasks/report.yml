---
# A node that does not answer must not cost the report. The page to share then lacks its models and packages.
- name: Get the models and versions for the page to share
  cairn.hci.step:
    selftest_probe: {step: describe}
  register: _selftest_described
  failed_when: false
  ignore_unreachable: true
  ignore_errors: true

- name: Write the report
  cairn.hci.selftest:
    step: report
    state: "{{ _selftest_run.state }}"
    answers: "{{ dict(ansible_play_hosts | zip(_selftest_nodes | map(attribute='_selftest_described'))) }}"
  register: _selftest_run
  run_once: true
