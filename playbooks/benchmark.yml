---
# ansible-playbook playbooks/benchmark.yml [-e only=network|storage] [-e factor=3] [-e accept=osd.3] [-e json_file=benchmark.json]
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    need_pacemaker: false

- name: Prepare the benchmark
  hosts: answering
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check what to measure
      ansible.builtin.assert:
        that: only | default('') in ['', 'network', 'storage']
        fail_msg: "only is {{ only | default('') }}; choose network or storage, or leave it out."
        quiet: true
      run_once: true

    - name: Create the token for this run's probes
      ansible.builtin.set_fact:
        benchmark_token: "{{ lookup('ansible.builtin.password', '/dev/null', length=32) }}"
      run_once: true
      no_log: true

    - name: Start the probes
      cairn.hci.benchmark_probe:
        # A witness may be behind a thin line.
        addresses: "{{ {} if only | default('') == 'storage' or ha_witness | default(false) | bool else benchmark_addresses }}"
        token: "{{ benchmark_token }}"
      vars:
        benchmark_addresses:
          storage: "{{ cairn_node.hosts[inventory_hostname] | default('') }}"
          management: "{{ cairn_node.ha.links[inventory_hostname][1] | default(ansible_host) }}"
      register: benchmark_probe

- name: Measure network and storage
  hosts: speakers[0]
  gather_facts: false
  tasks:
    - name: Measure one path or disk at a time
      cairn.hci.benchmark:
        probes: "{{ dict(groups['answering'] | zip(groups['answering'] | map('extract', hostvars, ['benchmark_probe', 'endpoints']))) }}"
        token: "{{ benchmark_token }}"
        storage: "{{ only | default('') != 'network' }}"
        nodes: "{{ [] if ceph_external | default(none) else groups['answering'] }}"
        factor: "{{ omit if factor | default('') == '' else factor }}"
        accept: "{{ accept | default([], true) }}"
      register: benchmark_found

    - name: Publish the figures
      ansible.builtin.import_tasks: steps/publish.yml
      vars:
        publish_name: cairn_benchmark
        publish_data: "{{ benchmark_found.benchmark }}"
        publish_lines: "{{ benchmark_found.benchmark | cairn.hci.benchmark_table }}"

    - name: Name the nodes that were left out
      ansible.builtin.debug:
        msg: "Not reached, and not measured: {{ groups['nodes'] | reject('in', groups['answering']) | join(', ') }}."
      when: groups['nodes'] | length > groups['answering'] | length

    - name: Fail if something is slow
      ansible.builtin.assert:
        that: benchmark_found.benchmark.findings | length == 0
        fail_msg: "{{ benchmark_found.benchmark.findings | join('\n') }}"
        success_msg: "{{ ansible_check_mode | ternary('Check mode measures nothing.', 'Nothing is slow.') }}"
