---
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    need_speaker: false
    cluster_lock: false

- name: Get the state of the cluster
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Get the state of the cluster
      ansible.builtin.import_tasks: steps/state.yml

- name: Show the cluster
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Show the cluster
      ansible.builtin.debug:
        # In lines, because AWX would show a text as one line.
        msg: "{{ (hostvars | cairn.hci.status_table(groups)).splitlines() }}"
      run_once: true
