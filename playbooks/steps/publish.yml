---
# Shows publish_lines to people, and hands publish_data to programs.
- name: Show the figures
  ansible.builtin.debug:
    msg: "{{ publish_lines }}"

- name: Keep the figures with the job of AWX
  ansible.builtin.set_stats:
    data: "{{ {publish_name: publish_data} }}"
    aggregate: false

- name: Write the figures to a file
  ansible.builtin.copy:
    content: "{{ publish_data | to_nice_json }}\n"
    dest: "{{ json_file | expanduser | realpath }}"
    mode: "0644"
  delegate_to: localhost
  vars:
    ansible_become: false
  when: json_file | default('', true) | length > 0
