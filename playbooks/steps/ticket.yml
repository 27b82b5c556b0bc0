---
# Ends a step of a move between clusters. Shows ticket_lines, and hands on the stage and the ticket in ticket_done, for the playbook ticket_for.
- name: Show how far the move is
  ansible.builtin.debug:
    msg: "{{ (ticket_next if ticket_done.ticket and not (ticket_file or ansible_check_mode) else []) + ticket_lines }}"
  vars:
    ticket_next: ["Pass this ticket to playbooks/vm/{{ ticket_for }}.yml in the other cluster:", "{{ ticket_done.ticket }}"]
    ticket_file: "{{ json_file | default('', true) }}"

- name: Keep the ticket with the job
  ansible.builtin.set_stats:
    data:
      cairn_move:
        vm: "{{ _asked.vm }}"
        stage: "{{ ticket_done.stage }}"
        ticket: "{{ ticket_done.ticket }}"
        variables: "{{ _received.new | default({}) }}"
        group: "{{ _received.group | default('vms') }}"
    aggregate: false

- name: Write the ticket to a file
  ansible.builtin.copy:
    content: "{{ {'stage': ticket_done.stage, 'ticket': ticket_done.ticket} | to_nice_json }}\n"
    dest: "{{ json_file | expanduser | realpath }}"
    mode: "0644"
  delegate_to: localhost
  vars:
    ansible_become: false
  check_mode: false
  changed_when: false
  when: json_file | default('', true) | length > 0
