---
- name: Create the lab
  hosts: localhost
  connection: local
  gather_facts: false
  tags: always
  tasks:
    - name: Create the nodes and the guest image
      ansible.builtin.command:
        argv: [make, -C, "{{ playbook_dir | dirname }}", lab, "INVENTORY={{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/hosts"]
      changed_when: true
