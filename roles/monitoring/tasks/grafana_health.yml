---
# At each run: an update of the package can lose the plugin for Prometheus, and /api/health doesn't notice that.
- name: Ask Grafana whether it reaches Prometheus
  ansible.builtin.uri:
    url: http://localhost/api/datasources/uid/cairn-prometheus/health
    unix_socket: "{{ monitoring_grafana_socket }}"
    use_proxy: false
    # The console never sends a name with a colon.
    headers: {X-WEBAUTH-USER: "cairn:check", X-WEBAUTH-ROLE: Viewer}
  register: _monitoring_grafana_health
  until: _monitoring_grafana_health.status | default(0) == 200
  retries: "{{ monitoring_grafana_retries }}"
  delay: 2
  failed_when: false
  when: not ansible_check_mode

- name: Report that Grafana has no data
  ansible.builtin.fail:
    msg: >-
      Grafana can't query Prometheus, so its dashboards are empty:
      {{ _monitoring_grafana_health.json.message | default(_monitoring_grafana_health.msg) | trim('.') }}.
      If journalctl -u grafana-server says that the plugin prometheus is missing, install another version of the package grafana.
  when: not ansible_check_mode and _monitoring_grafana_health.status | default(0) != 200
