---
# ansible-playbook playbooks/upgrade.yml [-e no_return=true] [-e leave_vms=true]
- name: Fail if only a part of the cluster is meant
  ansible.builtin.import_playbook: steps/everything.yml
  vars:
    instead: leave out node, vm and vms to upgrade all nodes, one at a time

- name: Finish the installation that an interrupted run has begun
  hosts: "{{ groups['nodes'] | default([]) + groups['storage_vms'] | default([]) }}"
  gather_facts: false
  max_fail_percentage: 0
  ignore_unreachable: true # The next play reports it.
  tasks:
    # Ansible would keep using python3.11, which it finds at the start.
    - name: Use a Python path that survives the upgrade
      ansible.builtin.set_fact:
        ansible_python_interpreter: /usr/bin/python3

    # Not the keyword, which would override --become on the nodes.
    - name: Become root on storage VMs
      ansible.builtin.set_fact:
        ansible_become: true
      when: inventory_hostname not in groups['nodes']

    - &installed
      name: Wait for the installation of Debian 13
      ansible.builtin.raw: sh -c '[ ! -e /var/lib/cairn/upgrade/unfinished ] || /usr/local/sbin/cairn-upgrade finish'
      changed_when: false

- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: steps/inventory.yml

- name: Check the inventory and the nodes
  ansible.builtin.import_playbook: steps/preflight.yml
  vars:
    _preflight_upgrading: true

- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: upgrade

- name: Check and download Debian 13
  hosts: "{{ groups['nodes'] + groups['storage_vms'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Skip a VM that is absent
      ansible.builtin.meta: end_host
      when: inventory_hostname not in groups['nodes'] and (vm_state | default('present') == 'absent' or vm_node not in groups['nodes'])

    # The first play misses a node whose sshd is just being replaced. It would look finished, because it says that it is Debian 13.
    - *installed

    - name: Check and download Debian 13
      ansible.builtin.import_role:
        name: cairn.hci.base
        tasks_from: download

- name: Choose the nodes
  hosts: nodes
  gather_facts: false
  max_fail_percentage: 0
  run_once: true
  tasks:
    - name: Find the nodes that an interrupted run has begun
      cairn.hci.cluster_node_info:
      delegate_to: "{{ _asked.speaker }}"
      register: upgrade_nodes

    - name: Choose the nodes and their order
      cairn.hci.verb:
        checks: [plan_upgrade]
      register: _upgrade

    - name: Check that the nodes can be drained
      cairn.hci.cluster_node:
        name: "{{ item }}"
        availability: drained
        leave_domains: "{{ leave_vms | default(false, true) | bool }}"
        storage_vms: "{{ groups['storage_vms'] | default([]) }}"
      delegate_to: "{{ _asked.speaker }}"
      loop: "{{ _upgrade.now + _upgrade.later }}"
      check_mode: true
      changed_when: false
      when: _upgrade.begun | length == 0

    - name: Show the nodes
      ansible.builtin.debug:
        msg: "To upgrade now: {{ _upgrade.now | join(', ') }}."
      when: _upgrade.now | length > 0

- name: Upgrade one node at a time
  hosts: "{{ [] if ansible_check_mode else query('cairn.hci.decided', '_upgrade.now') }}"
  gather_facts: false
  serial: 1 # A node that fails or becomes unreachable ends the run, unless any_errors_fatal is set.
  vars:
    campaign: cairn-upgrade
    speaker: "{{ _asked.speakers | reject('equalto', inventory_hostname) | first }}"
    upgrade_systems: >-
      {{ groups['storage_vms'] | default([]) | map('extract', hostvars) | selectattr('base_download', 'defined')
         | selectattr('vm_node', 'equalto', inventory_hostname) | map(attribute='inventory_hostname') + [inventory_hostname] }}
    upgrade_rebooting: "{{ upgrade_installed.results | selectattr('stat.exists') | map(attribute='item') }}"
  tasks:
    - name: Upgrade this node
      ansible.builtin.import_tasks: rolling/upgrade.yml

- name: Finish the upgrade
  hosts: "{{ query('cairn.hci.decided', '_upgrade.speaker') }}"
  gather_facts: false
  tasks:
    - name: Finish the upgrade of the store
      ansible.builtin.import_tasks: store/part.yml
      vars: {store_part: all_upgraded}
      when: _upgrade.later | length == 0 and not (ansible_check_mode and _upgrade.now | length > 0)

- name: Configure the nodes for their release
  ansible.builtin.import_playbook: site.yml
  vars:
    _preflight_repairing: true
    _site_is_a_step: true

- name: Show what is left
  hosts: "{{ query('cairn.hci.decided', '_upgrade.speaker') }}"
  gather_facts: false
  tasks:
    - name: Show what is left
      ansible.builtin.debug:
        msg: >-
          {{ _upgrade.later | join(', ') }} stay on Debian 12 for now. To upgrade them, run this again with -e no_return=true: once
          {{ _upgrade.last }} is upgraded, no node can go back to Debian 12.
      when: _upgrade.later | length > 0
