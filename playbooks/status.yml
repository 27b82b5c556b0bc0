---
# It uses none of the collection's filters, because Ansible takes a second to load them.
- name: Fail if the run would leave out nodes
  ansible.builtin.import_playbook: steps/whole.yml

- name: Take the cluster's lock, only with -e cluster_lock=true
  hosts: "{{ cluster_lock | default(false, true) | bool | ternary('nodes', []) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Fail if another run is changing the cluster
      cairn.hci.node_info:
        lock: true
      register: _status_lock
      failed_when: _status_lock.holder is defined

- name: Get the state of the nodes that --limit leaves out
  hosts: "{{ (ansible_limit is defined) | ternary('nodes', []) }}"
  gather_facts: false
  tasks:
    - name: Get the state of the nodes that --limit leaves out
      cairn.hci.health_info:
        node: true
      delegate_to: "{{ status_other }}"
      loop: "{{ groups['nodes'] | difference(ansible_play_hosts_all) }}"
      loop_control: {loop_var: status_other}
      run_once: true
      register: _status_others
      failed_when: false

- name: Show the cluster
  hosts: nodes
  gather_facts: false
  vars:
    status_first: "{{ ansible_play_batch | first }}"
  tasks:
    - name: Get the state of the nodes, and that of the cluster from the first one
      cairn.hci.health_info:
        node: true
        timeout: 10
        cluster: "{{ status_cluster if inventory_hostname == status_first else omit }}"
      vars:
        status_cluster:
          tolerant: true
          certificates: "{{ groups['nodes'] }}"
          ovn: "{{ lookup('cairn.hci.checked', 'network_isolated', strict=false) is truthy }}"
      register: _status_node
      failed_when: false

    - name: Ask the other nodes, if the first one can't tell everything
      ansible.builtin.import_tasks: steps/state.yml
      when: inventory_hostname != status_first and not hostvars[status_first]._status_node.complete | default(false)

    - name: Show the cluster
      cairn.hci.status:
        others: "{{ dict(status_others | map(attribute='status_other') | zip(status_others)) }}"
      vars:
        status_others: "{{ _status_others.results | default([]) }}"
      run_once: true
