---
- name: Fail if Ansible has read only a part of the inventory
  ansible.builtin.import_playbook: read.yml

# Imported by the playbooks that stop or erase all nodes. Whoever names a node or a VM means less, and is told what to use `instead`.
- name: Fail if only a part of the cluster is meant
  hosts: "{{ (node | default('') or vm | default('') or vms | default('')) | ternary('all', 'all:!all') }}"
  gather_facts: false
  tags: always
  tasks:
    - name: Fail if a node or a VM is named
      ansible.builtin.fail:
        msg: "Nothing was changed: this playbook works on the whole cluster, and takes no node or VM; {{ instead }}."
      run_once: true
