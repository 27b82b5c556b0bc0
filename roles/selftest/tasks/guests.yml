---
- name: Import the image
  cairn.hci.selftest:
    step: image
    state: "{{ _selftest_run.state }}"
    built: "{{ dict(ansible_play_hosts | zip(_selftest_nodes | map(attribute='_selftest_built'))) }}"
    answers: "{{ dict(ansible_play_hosts | zip(_selftest_nodes | map(attribute='_selftest_copied'))) }}"
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_run

- name: Start a guest on each node, and send packets through each network
  cairn.hci.selftest: {step: networks, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_run

- name: Migrate a guest around the nodes
  cairn.hci.selftest: {step: migration, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_run

- name: Run a guest on each pool outside Ceph
  cairn.hci.selftest: {step: pools, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_run

- name: Take a snapshot, roll back, and clone
  cairn.hci.selftest: {step: snapshots, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_run

- name: Back a guest up, and restore it
  cairn.hci.selftest: {step: backup, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_run

- name: Wait for the alert's delivery
  cairn.hci.selftest: {step: await_alert, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.manager }}"
  register: _selftest_run

- name: Drain the node whose power may be cut
  cairn.hci.selftest: {step: drain, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_run

- name: Cut its power under a guest
  cairn.hci.selftest: {step: failover, state: "{{ _selftest_run.state }}"}
  delegate_to: "{{ _selftest_plan.speaker }}"
  register: _selftest_run
