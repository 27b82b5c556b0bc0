---
# Imported by the other playbooks. Takes the cluster's lock (`need_lock`), gets the state of each node, and runs the check that `_verb` names. The
# result `_asked` has the nodes that are `answering`, the `speakers` (they can run commands for the whole cluster), and the first `speaker`.
# `with_disks` is that one, or the nodes that have the local disks of the named VMs; `vms_at` has the VMs of each.
- name: Fail if the run would leave out nodes
  ansible.builtin.import_playbook: whole.yml

- name: Get the state of the nodes
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Get the state of the node
      cairn.hci.node_info:
        lock: "{{ need_lock | default(true) and cluster_lock | default(true) | string | default(true, true) | bool }}"
        images: "{{ need_images | default(false) }}"
      register: ask_node
      # If the importing playbook needs a node that doesn't answer, it reports it.
      failed_when: false

    - name: Lock the nodes that --limit leaves out
      cairn.hci.node_info:
        lock: "{{ need_lock | default(true) and cluster_lock | default(true) | string | default(true, true) | bool }}"
      delegate_to: "{{ ask_other }}"
      delegate_facts: true
      loop: "{{ groups['nodes'] | difference(ansible_play_hosts_all) }}"
      loop_control: {loop_var: ask_other}
      run_once: true
      register: ask_others
      failed_when: false

    - name: Check that the playbook can do its work
      cairn.hci.verb:
        checks: [ask, "{{ _verb | default('none') }}"]
        answers: "{{ _verb_answers | default({}) }}"
      vars:
        _silence: "{{ hostvars | cairn.hci.unanswered(groups['nodes']) }}"
      run_once: true
      register: _asked
