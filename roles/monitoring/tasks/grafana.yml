---
- name: Run Grafana
  when: lookup('cairn.hci.checked', 'monitoring_grafana')
  block:
    # Before the package, so that Grafana never runs with its defaults.
    - name: Let Grafana answer only the console
      cairn.hci.config_file:
        path: "{{ monitoring_grafana_unit }}"
        content: "{{ lookup('ansible.builtin.template', 'grafana.conf.j2') }}"
        unit: grafana-server.service
      register: _monitoring_grafana_unit

    - name: Install Grafana
      ansible.builtin.apt:
        name: grafana
        install_recommends: false
        lock_timeout: 600
      register: _monitoring_grafana_package
      # In check mode, its source may not be there yet.
      failed_when: _monitoring_grafana_package is failed and not ansible_check_mode
      when: not monitoring_grafana_state.ready

    # Its package sets this group and mode at each upgrade.
    - name: Give Grafana the data source and the dashboard
      cairn.hci.config_file:
        files: "{{ monitoring_grafana_files | map('combine', {'group': 'grafana', 'mode': '0640', 'unit': 'grafana-server.service'}) }}"
      register: _monitoring_grafana_files

    - name: Start Grafana
      when:
        - _monitoring_grafana_unit is changed or _monitoring_grafana_files is changed or not monitoring_grafana_state.ready
        - not ansible_check_mode or monitoring_grafana_state.running
      block:
        - name: Start Grafana
          ansible.builtin.systemd_service:
            name: grafana-server.service
            state: restarted
            enabled: true
            daemon_reload: true

        # Its first start creates the database.
        - name: Wait until Grafana answers
          ansible.builtin.uri:
            url: http://localhost/api/health
            unix_socket: "{{ monitoring_grafana_socket }}"
            use_proxy: false
          register: _monitoring_grafana_answer
          until: _monitoring_grafana_answer is succeeded
          retries: 150
          delay: 2

    - name: Check Grafana's data source
      ansible.builtin.import_tasks: grafana_health.yml

    - name: Check that Grafana's port asks for the console's login
      ansible.builtin.uri:
        url: https://127.0.0.1:{{ lookup('cairn.hci.checked', 'monitoring_grafana_port') }}/
        validate_certs: false
        use_proxy: false
        status_code: 401

# The package and /var/lib/grafana stay. So do our settings, or a start by hand would answer everybody.
- name: Turn Grafana off
  when: not lookup('cairn.hci.checked', 'monitoring_grafana')
  block:
    - name: Stop Grafana
      ansible.builtin.systemd_service:
        name: grafana-server.service
        state: stopped
        enabled: false
      when: monitoring_grafana_unit in cairn_node.files and (monitoring_grafana_state.running or monitoring_grafana_state.enabled)

    - name: Remove the package source for Grafana
      cairn.hci.config_file:
        path: "{{ monitoring_grafana_source }}"
        state: absent
