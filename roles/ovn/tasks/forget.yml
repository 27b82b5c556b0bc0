---
# `ovn_lost` has the storage address of each node to forget, by name. A dead member of the databases' clusters would count for the majority
# for ever.
- name: Start the databases of the members that stay
  ansible.builtin.systemd_service:
    name: "{{ ovn_unit }}"
    state: started
  vars:
    ovn_unit: ovn-ovsdb-server-{{ item.name }}.service
  loop: "{{ ovn_databases }}"
  when: cairn_node.ovn_databases and inventory_hostname not in ovn_lost and not cairn_node.services[ovn_unit].running

- name: Remove the nodes from the clusters of the databases
  block:
    - name: Have a member remove the nodes
      ansible.builtin.command: >-
        ovn-appctl -T 30 -t /run/ovn/ovn{{ item.0.name }}_db.ctl cluster/kick {{ item.0.schema }}
        ssl:{{ item.1 | regex_replace('^([^[]*:.*)$', '[\1]') }}:{{ item.0.member_port }}
      loop: "{{ ovn_databases | product(ovn_lost.values()) }}"
      delegate_to: "{{ ovn_having | reject('in', ovn_lost) | first }}"
      run_once: true
      register: _ovn_kicked
      # A follower only passes the request on. It is lost if the leader has just gone, as the node itself may have.
      until: _ovn_kicked is succeeded
      retries: 30
      delay: 1
      changed_when: _ovn_kicked.attempts > 1
      failed_when: "'unknown server' not in _ovn_kicked.stderr"
  rescue:
    - name: Explain why the nodes are still members
      ansible.builtin.fail:
        msg: >-
          {{ ovn_lost | join(', ') }} could not be removed from OVN's databases, probably because too few of their servers respond. Check the
          storage network and 'systemctl status ovn-ovsdb-server-*' on {{ ovn_having | reject('in', ovn_lost) | join(', ') }}, or see
          docs/handbook/recovery/ovn.md; then run this playbook again.
      run_once: true

- name: Remove nodes that have left the cluster from the networks
  ansible.builtin.command: ovn-sbctl --no-leader-only --timeout=30 --if-exists chassis-del {{ item }}
  loop: "{{ ovn_lost | list | difference(cairn_plan.nodes | list) }}"
  delegate_to: "{{ ovn_having | reject('in', ovn_lost) | first }}"
  run_once: true
  changed_when: true
