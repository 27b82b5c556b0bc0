---
- name: Issue the certificates of the exporters and of Prometheus
  cairn.hci.tls_certificate:
    certificates: [{name: exporters, dns: [exporters]}, {name: prometheus}]
    prefix: cairn/monitoring
    with_key: true
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  no_log: true
  register: _monitoring_tls
  when: not monitoring_certified
