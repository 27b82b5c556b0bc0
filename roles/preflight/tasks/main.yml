---
- name: Create the key for this run's digests
  ansible.builtin.set_fact:
    preflight_digest_key: "{{ 'key%x' % (2**128) | random }}"
  no_log: true

# These tasks never fail: the validation reports all problems together.
- name: Get the state of the nodes
  cairn.hci.node_info:
    packages: "{{ lookup('cairn.hci.node_option', 'packages') }}"
    release_packages: "{{ lookup('cairn.hci.node_option', 'release_packages') }}"
    repositories: "{{ lookup('cairn.hci.node_option', 'repositories') }}"
    osd_devices: "{{ lookup('cairn.hci.node_option', 'osd_devices') }}"
    osd_db_devices: "{{ lookup('cairn.hci.node_option', 'osd_db_devices') }}"
    pool_devices: "{{ lookup('cairn.hci.node_option', 'pool_devices') }}"
    images: true
    mirror: "{{ lookup('cairn.hci.node_option', 'mirror') | default(omit, true) }}"
    updates: true
    lock: "{{ cluster_lock | default(true) | string | default(true, true) | bool }}"
    digest_key: "{{ preflight_digest_key }}"
    bmc: "{{ lookup('cairn.hci.node_option', 'bmc', leaving=_preflight_leaving | default([])) | default(omit, true) }}"
  # With pipelining, no BMC password is written to a file on the controller.
  vars:
    ansible_pipelining: true
  when: groups['nodes'] | default([]) | length > 0
  register: _preflight_node
  failed_when: false

- name: Get the state of the nodes that --limit leaves out
  cairn.hci.node_info:
    osd_devices: "{{ lookup('cairn.hci.node_option', 'osd_devices', host=_preflight_other) }}"
    osd_db_devices: "{{ lookup('cairn.hci.node_option', 'osd_db_devices', host=_preflight_other) }}"
    images: true
    mirror: "{{ lookup('cairn.hci.node_option', 'mirror', host=_preflight_other) | default(omit, true) }}"
    lock: "{{ cluster_lock | default(true) | string | default(true, true) | bool }}"
    bmc: "{{ lookup('cairn.hci.node_option', 'bmc', host=_preflight_other, leaving=_preflight_leaving | default([])) | default(omit, true) }}"
  vars:
    ansible_pipelining: true
  when: _preflight_node.holder is not defined
  delegate_to: "{{ _preflight_other }}"
  delegate_facts: true
  loop: "{{ groups['nodes'] | default([]) | reject('in', ansible_play_hosts_all + _preflight_leaving | default([])) }}"
  loop_control:
    loop_var: _preflight_other
  run_once: true
  register: _preflight_others
  failed_when: false

- name: Log in to the BMCs that have a certificate
  ansible.builtin.import_tasks: bmc.yml

- name: Validate the inventory and plan the changes
  cairn.hci.preflight:
    leaving: "{{ _preflight_leaving | default([]) }}"
    moving: "{{ _preflight_moving | default([]) }}"
    receiving: "{{ _preflight_receiving | default([]) }}"
    installing: "{{ _preflight_installing | default(false) }}"
    upgrading: "{{ _preflight_upgrading | default(false) }}"
    adopting: "{{ _preflight_adopting | default(false) }}"
    repairing: "{{ _preflight_repairing | default('vm' in ansible_skip_tags or not ansible_run_tags | intersect(['all', 'tagged', 'vm'])) }}"
    restoring: "{{ _preflight_restoring | default(false) }}"
    empty_disks: "{{ empty_disks | default([], true) }}"
    new_manager: "{{ _preflight_new_manager | default(false) }}"
    facts: false
    others: "{{ _preflight_others.results | default([]) }}"
  run_once: true
  register: _preflight_planned

- name: Give the plan to all nodes
  ansible.builtin.import_role:
    name: cairn.hci.cairn
    tasks_from: plan

- name: Check the disks of the VMs to remove
  ansible.builtin.include_tasks: removal.yml
  when:
    - cairn_plan.disks_absent | length > 0 and cairn_plan.ceph is not none
    - _preflight_readers | length > 0 # Behind an "and", it would always be evaluated, with the facts of all nodes.
