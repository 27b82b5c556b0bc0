---
# ansible-playbook playbooks/balance.yml [-e apply=true] [-e most=3] [-e move_copies=false]
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: none
    need_images: "{{ storage_pools | default(none) is mapping }}"
    cluster_lock: "{{ apply | default(false) | bool }}"

- name: Balance the nodes
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars:
    balance_pools: "{{ dict(_asked.answering | zip(_asked.answering | map('extract', hostvars, ['ansible_facts', 'cairn_node', 'pools']))) }}"
    balance_pairs: "{{ balance_pools.values() | select | map('dict2items') | flatten | selectattr('value.pairs', 'defined') | map(attribute='value.pairs') }}"
    balance_copies: "{{ move_copies | default(true) | string | default(true, true) | bool and balance_pairs | length > 0 }}"
    balance_named: >-
      {{ balance_pairs | map('list') | flatten | intersect(groups['vms'] | default([])) | map('extract', hostvars)
         | selectattr('vm_pair', 'defined') | selectattr('vm_pair') | map(attribute='inventory_hostname') }}
  tasks:
    - name: Finish an interrupted run
      ansible.builtin.import_tasks: steps/finish_migrations.yml
      when: apply | default(false) | bool

    - name: Measure the load and plan the migrations
      cairn.hci.balance_info:
        tolerance: "{{ tolerance | default(5) | float(5) }}"
        most: "{{ omit if most | default('') == '' else most }}"
        seconds: "{{ measure_seconds | default(10) | int(10) }}"
        pools: "{{ balance_pools if balance_copies else omit }}"
        named_pairs: "{{ balance_named if balance_copies else omit }}"
      register: balance_found

    - name: Show the plan
      ansible.builtin.debug:
        msg: "{{ balance_found.balance | cairn.hci.balance_table }}"

    - name: Show how to apply the plan
      ansible.builtin.debug:
        msg: Nothing was moved. To migrate the VMs, run this again with -e apply=true.
      when: (balance_found.balance.batches + balance_found.balance.copies | default([])) | length > 0 and not apply | default(false) | bool

    - name: Migrate the VMs
      ansible.builtin.include_tasks: steps/migrate.yml
      loop: "{{ balance_found.balance.batches }}"
      loop_control: {loop_var: migrate_wanted, label: "{{ migrate_wanted | map(attribute='name') | join(', ') }}"}
      when: apply | default(false) | bool

    - name: Move copies, and migrate their VMs
      ansible.builtin.include_tasks: steps/move_copies.yml
      when: apply | default(false) | bool and balance_found.balance.copies | default([]) | length > 0
