---
# ansible-playbook playbooks/wake.yml
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml

- name: Wake the sleeping nodes
  hosts: speakers[0]
  gather_facts: false
  tasks:
    - name: Switch the nodes on, and wait until they can take VMs
      cairn.hci.awake_node:
        nodes: "{{ groups['nodes'] | cairn.hci.named }}"
