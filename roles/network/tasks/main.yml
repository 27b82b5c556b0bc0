---
# First, because FRR would put its entries back into the flood list of an overlay that no longer has EVPN.
- name: Set up EVPN, or remove it
  ansible.builtin.include_tasks: frr.yml
  when: cairn_plan.evpn is not none or __network_evpn_files[-1].path in cairn_node.files | default({}, true)

# Before a new node has its links, so that the others let it in.
- name: Set up the firewall
  ansible.builtin.include_tasks: firewall.yml

- name: Compare the network with the plan
  cairn.hci.bridge:
    bridges: "{{ __network_links }}"
  check_mode: true
  diff: "{{ ansible_check_mode }}"
  register: __network_compared
  changed_when: ansible_check_mode and __network_compared is changed
  any_errors_fatal: true

# playbooks/rolling/network.yml changes them, one node at a time.
- name: Postpone the change on nodes of a running cluster
  ansible.builtin.set_fact:
    _network_waits: true
  when:
    - lookup('cairn.hci.checked', 'network_one_by_one') and not ansible_check_mode
    - __network_node.in_use
    - __network_node.left_out or __network_interrupting | length > 0

- name: Report the postponed change
  ansible.builtin.debug:
    msg: >-
      The network of {{ __network_waiting | join(', ') }} is in use, and has not changed yet. The playbook cairn.hci.steps.network,
      which is part of site.yml, changes it one node at a time.
  when: _network_waits is defined and inventory_hostname == __network_waiting | first

# One node goes first, so that a mistake can't cut off all of them.
- name: Change the network of the first node
  ansible.builtin.import_tasks: change.yml
  when: not ansible_check_mode and __network_compared.diff.after | length > 0 and inventory_hostname == __network_differ | first | default

- name: Change the network of the other nodes
  ansible.builtin.import_tasks: change.yml
  when: not ansible_check_mode and __network_compared.diff.after | length > 0 and inventory_hostname in __network_differ[1:]
