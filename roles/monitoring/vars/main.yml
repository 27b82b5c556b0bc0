---
# The exporters only answer on the loopback interface. prometheus-exporter-exporter passes them on over TLS, to clients with a certificate.
monitoring_proxy: >-
  /usr/bin/prometheus-exporter-exporter -config.file=/usr/local/lib/cairn/exporters.yml -web.listen-address= -web.tls.listen-address=:9998
  -web.tls.verify -web.tls.ca={{ monitoring_tls }}/ca.pem -web.tls.cert={{ monitoring_tls }}/cert.pem
  -web.tls.key={{ monitoring_tls }}/private/key.pem
monitoring_ha_exporter: /usr/bin/ha_cluster_exporter --web.listen-address=127.0.0.1:9664 --log.level=warn
# Only what the alerts and charts need, and only the physical disks and network interfaces. In a unit, "$" is written twice.
monitoring_node_exporter: >-
  /usr/bin/prometheus-node-exporter --web.listen-address=127.0.0.1:9100 --web.disable-exporter-metrics --log.level=warn
  --collector.disable-defaults --collector.cpu --no-collector.cpu.guest --collector.diskstats --collector.filesystem --collector.mdadm
  --collector.meminfo --collector.netclass --collector.netdev --collector.pressure --collector.textfile --collector.time
  --collector.uname --collector.vmstat --collector.vmstat.fields=^oom_kill
  --collector.diskstats.device-exclude= --collector.diskstats.device-include=^(sd[a-z]+|vd[a-z]+|nvme[0-9]+n[0-9]+)$$
  --collector.netdev.device-exclude= --collector.netdev.device-include=^(en|eth|ib)[a-z0-9]+$$
  --collector.netclass.ignored-devices=^(lo|vnet|tap|veth|vxlan)
  --collector.filesystem.mount-points-exclude=^/(dev|proc|run|sys|tmp|var/lib/ceph)($$|/)

# The role base writes these before it installs the packages. Otherwise, the exporters would answer everybody until this role runs.
monitoring_unit_files:
  - path: /etc/systemd/system/prometheus-exporter-exporter.service.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'exporter.conf.j2', template_vars={'command': monitoring_proxy}) }}"
    unit: prometheus-exporter-exporter.service
  - path: /etc/systemd/system/prometheus-node-exporter.service.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'exporter.conf.j2', template_vars={'command': monitoring_node_exporter}) }}"
    unit: prometheus-node-exporter.service
  - path: /etc/systemd/system/ha_cluster_exporter.service.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'exporter.conf.j2', template_vars={'command': monitoring_ha_exporter}) }}"
    unit: ha_cluster_exporter.service

monitoring_files:
  - path: /usr/local/lib/cairn/exporters.yml
    content: "{{ lookup('ansible.builtin.file', 'exporters.yml', rstrip=false) }}"
    unit: prometheus-exporter-exporter.service
  - path: /usr/local/lib/cairn/vm_metrics.py
    content: "{{ 'programs.agent.vm_metrics' | cairn.hci.launcher }}"
  - path: /usr/local/lib/cairn/node_metrics.py
    content: "{{ 'programs.agent.node_metrics' | cairn.hci.launcher }}"
  - path: /etc/systemd/system/cairn-metrics.service
    content: "{{ lookup('ansible.builtin.template', 'cairn-metrics.service.j2') }}"
  - path: /etc/systemd/system/cairn-metrics.timer
    content: "{{ lookup('ansible.builtin.template', 'cairn-metrics.timer.j2') }}"
    unit: cairn-metrics.timer

# These certificates are only for reading metrics. Whoever has one can't do anything else.
monitoring_tls: /etc/pki/monitoring
# They last ten years, and are renewed in their last. Until then, they need no look.
monitoring_certified: >-
  {{ ansible_play_hosts | map('extract', hostvars, ['ansible_facts', 'cairn_node', 'files', monitoring_tls ~ '/private/key.pem', 'changed_at'])
     | map('default', 0) | min > now().timestamp() - 9.1 * 365 * 86400 }}
# Either the nodes or the manager have just got them.
monitoring_issued: >-
  {{ groups['nodes'] | union([inventory_hostname]) | map('extract', hostvars) | map(attribute='_monitoring_tls', default={})
     | map(attribute='certificates', default=[]) | flatten }}
monitoring_pair: "{{ monitoring_issued | selectattr('name', 'equalto', monitoring_name) | first }}"
monitoring_tls_files: "{{ [] if monitoring_certified else monitoring_new_tls_files }}"
monitoring_new_tls_files:
  - path: "{{ monitoring_tls }}/ca.pem"
    content: "{{ monitoring_pair.authority | default('') }}"
  - path: "{{ monitoring_tls }}/cert.pem"
    content: "{{ monitoring_pair.certificate | default('') }}"
  - path: "{{ monitoring_tls }}/private/key.pem"
    secret: "{{ monitoring_pair.key | default('') }}"
    group: prometheus
    mode: "0640"

monitoring_services: >-
  {{ ['prometheus-exporter-exporter.service', 'prometheus-node-exporter.service', 'cairn-metrics.timer']
     + (cairn_plan.ha is not none) | ternary(['ha_cluster_exporter.service'], []) }}
monitoring_ready: "{{ monitoring_services | map('extract', cairn_node.services, 'ready') is all }}"

# On the manager. Prometheus and Alertmanager have no users and passwords, so they only answer there.
monitoring_server_ready: "{{ ['prometheus.service', 'prometheus-alertmanager.service'] | map('extract', cairn_node.services, 'ready') is all }}"
monitoring_nodes: "{{ cairn_monitored | ternary(cairn_plan.nodes | list, []) }}"
monitoring_guests: >-
  {{ lookup('cairn.hci.checked', 'vm_monitoring', hosts=groups['vms'] | default([])) | dict2items | selectattr('value') | map(attribute='key') }}
monitoring_prometheus: >-
  /usr/bin/prometheus --web.listen-address=127.0.0.1:9090
  --storage.tsdb.retention.time={{ lookup('cairn.hci.checked', 'monitoring_retention') }}d --log.level=warn
# Where people reach the console. Alerts link to its handbook, and Alertmanager's templates have the address as ExternalURL.
monitoring_link_host: >-
  {{ (lookup('cairn.hci.checked', 'manager_acme') or {}).names | default([ansible_host | default(inventory_hostname)]) | first
     | regex_replace('^(.*:.*)$', '[\1]') }}
monitoring_link_base: >-
  {{ (lookup('cairn.hci.checked', 'monitoring_console_url') or 'https://' ~ monitoring_link_host ~ ':' ~ lookup('cairn.hci.checked', 'manager_port'))
     | regex_replace('/$', '') | regex_replace('^(https://.*):443$', '\1') }}
monitoring_alertmanager: >-
  /usr/bin/prometheus-alertmanager --web.listen-address=127.0.0.1:9093 --cluster.listen-address= --log.level=warn
  --enable-feature=receiver-name-in-metrics --web.external-url={{ monitoring_link_base }}
monitoring_notified:
  monitoring_mail: "{{ lookup('cairn.hci.checked', 'monitoring_mail') }}"
  monitoring_slack: "{{ lookup('cairn.hci.checked', 'monitoring_slack') }}"
  monitoring_discord: "{{ lookup('cairn.hci.checked', 'monitoring_discord') }}"
  monitoring_teams: "{{ lookup('cairn.hci.checked', 'monitoring_teams') }}"
  monitoring_ntfy: "{{ lookup('cairn.hci.checked', 'monitoring_ntfy') }}"
  monitoring_webhooks: "{{ lookup('cairn.hci.checked', 'monitoring_webhooks') }}"
monitoring_receivers: "{{ monitoring_notified | cairn.hci.alert_receivers }}"
monitoring_server_units:
  - path: /etc/systemd/system/prometheus.service.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'exporter.conf.j2', template_vars={'command': monitoring_prometheus}) }}"
    unit: prometheus.service
  - path: /etc/systemd/system/prometheus-alertmanager.service.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'exporter.conf.j2', template_vars={'command': monitoring_alertmanager}) }}"
    unit: prometheus-alertmanager.service
monitoring_server_files:
  - path: /etc/prometheus/prometheus.yml
    content: "{{ lookup('ansible.builtin.template', 'prometheus.yml.j2') }}"
    unit: prometheus.service
  - path: /etc/prometheus/cairn-rules.yml
    content: "{{ lookup('ansible.builtin.file', 'rules.yml', rstrip=false) }}"
    unit: prometheus.service
  - path: /etc/prometheus/cairn-mail.tmpl
    content: "{{ lookup('ansible.builtin.file', 'mail.tmpl', rstrip=false) }}"
    unit: prometheus-alertmanager.service
  - path: /etc/prometheus/alertmanager.yml
    secret: "{{ lookup('ansible.builtin.template', 'alertmanager.yml.j2') }}"
    unit: prometheus-alertmanager.service
    group: prometheus
    mode: "0640"

# The console has the same socket in its settings.
monitoring_grafana_socket: /run/cairn-grafana/socket
monitoring_grafana_retries: 10
monitoring_grafana_unit: /etc/systemd/system/grafana-server.service.d/cairn.conf
monitoring_grafana_state: "{{ cairn_node.services['grafana-server.service'] }}"
monitoring_grafana_files:
  - path: /etc/grafana/provisioning/datasources/cairn.yml
    content: "{{ lookup('ansible.builtin.file', 'grafana-datasource.yml', rstrip=false) }}"
  - path: /etc/grafana/provisioning/dashboards/cairn.yml
    content: "{{ lookup('ansible.builtin.file', 'grafana-dashboards.yml', rstrip=false) }}"
  - path: /etc/grafana/cairn/cairn.json
    content: "{{ lookup('ansible.builtin.file', (role_path | realpath) ~ '/../../docs/grafana.json', rstrip=false) }}"

# What apt-cache policy says. It lists each source that has the package, in a line that ends with "Packages".
monitoring_grafana_installed: "{{ _monitoring_policy.stdout is search('Installed: [0-9]') }}"
monitoring_grafana_offered: "{{ ' Packages' in _monitoring_policy.stdout }}"
monitoring_grafana_named: "{{ lookup('cairn.hci.checked', 'monitoring_grafana_repository') }}"
monitoring_grafana_source: /etc/apt/sources.list.d/cairn-grafana.sources
# The manager's own sources come first. One that was added stays, for the updates.
monitoring_grafana_needs_source: >-
  {{ monitoring_grafana_named is truthy and (monitoring_grafana_source in cairn_node.files or not monitoring_grafana_offered) }}
monitoring_grafana_source_file:
  path: "{{ monitoring_grafana_source }}"
  content: "{{ lookup('ansible.builtin.template', 'grafana.sources.j2') }}"
