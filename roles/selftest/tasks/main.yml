---
# Expects the result _asked and the answers of playbooks/selftest.yml, and leaves the report in _selftest_run.
# A task that ignores errors is judged by a later one. Without ignore_errors, any_errors_fatal ends the run for an unreachable node.
- name: Plan the self-test
  cairn.hci.selftest:
    step: plan
    only: "{{ _selftest_only }}"
    cut_power: "{{ _selftest_cut_power }}"
  register: _selftest_run
  run_once: true

- name: Fail if the request can't be met
  ansible.builtin.assert:
    that: _selftest_run.refusals | length == 0
    fail_msg: "{{ (_selftest_run.refusals + ['Nothing was changed.']) | join('\n') }}"
    quiet: true
  run_once: true

- name: Remove what an earlier run has left, and look for room
  cairn.hci.selftest: {step: begin, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_run
  run_once: true

# Alertmanager holds it back for a minute or two, while the other checks run.
- name: Send an alert
  cairn.hci.selftest: {step: send_alert, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.manager }}"
  register: _selftest_run
  run_once: true

- name: Probe BMCs, packets and ports
  ansible.builtin.import_tasks: probes.yml

- name: Measure disks and links
  ansible.builtin.import_tasks: benchmark.yml

- name: Make the disks of the guests
  ansible.builtin.import_tasks: image.yml

- name: Try what VMs need
  ansible.builtin.import_tasks: guests.yml
  run_once: true

- name: Remove the guests, and return a drained node to service
  cairn.hci.selftest: {step: cleanup, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_run
  run_once: true

- name: Remove the guests' files and their disks outside Ceph
  cairn.hci.step:
    selftest_probe:
      step: tidy
      keep_image: "{{ _selftest_keep_image }}"
      release: "{{ _selftest_plan.release | default(false) }}"
  register: _selftest_tidied
  failed_when: false
  ignore_unreachable: true
  ignore_errors: true

- name: Note the nodes that still have files
  cairn.hci.selftest:
    step: tidying
    state: "{{ _selftest_run.state }}"
    answers: "{{ dict(ansible_play_hosts | zip(_selftest_nodes | map(attribute='_selftest_tidied'))) }}"
  register: _selftest_run
  run_once: true

- name: Remove the guest's backup
  cairn.hci.selftest: {step: forget, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_run
  run_once: true

- name: Report what was found
  ansible.builtin.import_tasks: report.yml
