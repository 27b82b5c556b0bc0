---
# `ovn_lost` has the storage address of each node to forget, by name. A dead member of the databases' clusters would count for the majority
# for ever.
- name: Remove the nodes from the clusters of the databases
  ansible.builtin.command: >-
    ovn-appctl -T 30 -t /run/ovn/ovn{{ item.0.name }}_db.ctl cluster/kick {{ item.0.schema }}
    ssl:{{ item.1 | regex_replace('^([^[]*:.*)$', '[\1]') }}:{{ item.0.member_port }}
  loop: "{{ ovn_databases | product(ovn_lost.values()) }}"
  delegate_to: "{{ ovn_having | difference(ovn_lost | list) | first }}"
  run_once: true
  register: _ovn_kicked
  # A follower only passes the request on. It is lost if the leader has just gone, as the node itself may have.
  until: _ovn_kicked is succeeded
  retries: 30
  delay: 1
  changed_when: _ovn_kicked.attempts > 1
  failed_when: "'unknown server' not in _ovn_kicked.stderr"

- name: Remove nodes that have left the cluster from the networks
  ansible.builtin.command: ovn-sbctl --no-leader-only --timeout=30 --if-exists chassis-del {{ item }}
  loop: "{{ ovn_lost | list | difference(cairn_plan.nodes | list) }}"
  delegate_to: "{{ ovn_having | difference(ovn_lost | list) | first }}"
  run_once: true
  changed_when: true
