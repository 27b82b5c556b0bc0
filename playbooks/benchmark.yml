---
# ansible-playbook playbooks/benchmark.yml [-e only=network|storage] [-e factor=3] [-e accept=osd.3] [-e json_file=benchmark.json]
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: benchmark
    need_pacemaker: false

- name: Prepare the benchmark
  hosts: "{{ query('cairn.hci.decided', '_asked.answering') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Create the token for this run's probes
      ansible.builtin.set_fact:
        benchmark_token: "{{ lookup('ansible.builtin.password', '/dev/null', length=32) }}"
      run_once: true
      no_log: true

    - name: Start the probes
      cairn.hci.step:
        benchmark_probe:
          # A witness may be behind a thin line.
          addresses: "{{ {} if only | default('') == 'storage' or lookup('cairn.hci.checked', 'ha_witness', strict=false) else benchmark_addresses }}"
          token: "{{ benchmark_token }}"
      vars:
        benchmark_addresses:
          storage: "{{ ansible_facts.cairn_node.hosts[inventory_hostname] | default('') }}"
          management: "{{ ansible_facts.cairn_node.ha.links[inventory_hostname][1] | default(ansible_host) }}"
      register: benchmark_probe

- name: Measure network and storage
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  tasks:
    - name: Measure one path or disk at a time
      cairn.hci.benchmark:
        probes: "{{ dict(_asked.answering | zip(_asked.answering | map('extract', hostvars, ['benchmark_probe', 'endpoints']))) }}"
        token: "{{ benchmark_token }}"
        storage: "{{ only | default('') != 'network' and ansible_facts.cairn_node.has_ceph }}"
        nodes: "{{ [] if lookup('cairn.hci.checked', 'ceph_external', strict=false) else _asked.answering }}"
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
        msg: "Not reached, and not measured: {{ groups['nodes'] | reject('in', _asked.answering) | join(', ') }}."
      when: groups['nodes'] | length > _asked.answering | length

    - name: Fail if something is slow
      ansible.builtin.assert:
        that: benchmark_found.benchmark.findings | length == 0
        fail_msg: "{{ benchmark_found.benchmark.findings | join('\n') }}"
        success_msg: "{{ ansible_check_mode | ternary('Check mode measures nothing.', 'Nothing is slow.') }}"
