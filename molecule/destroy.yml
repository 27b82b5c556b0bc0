---
- name: Remove the lab
  hosts: localhost
  connection: local
  gather_facts: false
  tags: always
  tasks:
    - name: Remove the nodes
      ansible.builtin.command:
        argv: [make, -C, "{{ playbook_dir | dirname }}", clean, "INVENTORY={{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/hosts"]
      changed_when: true
