---
# Included if nodes lack the databases: at first, after a node was reinstalled, or when it replaces another one. They join those of the
# others: a second cluster would be empty, and the nodes that follow it would cut off their guests.
- name: Remove the lost members
  ansible.builtin.include_tasks: forget.yml
  vars:
    # Also those that now have no database although they had one.
    ovn_lost: "{{ ovn_addresses | dict2items | rejectattr('key', 'in', ovn_having) | items2dict }}"
  when: ovn_having | length > 0

- name: Create the databases on the first node
  ansible.builtin.command:
    cmd: >-
      ovsdb-tool --election-timer={{ item.election_ms }} create-cluster {{ ovn_file }} /usr/share/ovn/ovn-{{ item.name }}.ovsschema
      ssl:{{ ovn_address }}:{{ item.member_port }}
    creates: "{{ ovn_file }}"
  vars:
    ovn_file: /var/lib/ovn/ovn{{ item.name }}_db.db
  loop: "{{ ovn_databases }}"
  when: ovn_creates

- name: Let the other nodes join
  ansible.builtin.command:
    argv: "{{ ['ovsdb-tool', 'join-cluster', ovn_file, item.schema] + ovn_peers }}"
    creates: "{{ ovn_file }}"
  vars:
    ovn_file: /var/lib/ovn/ovn{{ item.name }}_db.db
    # Its own address comes first. The members so far may all be about to leave.
    ovn_peers: >-
      {{ ([ovn_address] + ovn_members + ovn_having | map('extract', ovn_addresses) | list) | unique
         | map('regex_replace', '^(.*)$', 'ssl:\1:' ~ item.member_port) }}
  loop: "{{ ovn_databases }}"
  when: inventory_hostname in ovn_lacking and not ovn_creates
