---
# ansible-playbook playbooks/vm/flatten.yml -e vms=...
# Made by `make docs`; edit its entry in playbooks/vars/verbs.yml, or its function in plugins/module_utils/verbs/.
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: snapshot
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_lock: false # The VM is claimed instead.
    need_pacemaker: "{{ ha_enabled | default(true) }}"

- name: Give clones their own data
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Copy the shared data
      cairn.hci.step:
        run_verb:
          verb: templates:flatten
          answers:
            vms: "{{ _asked.vms_at[inventory_hostname] | default(vms | default([], true), true) }}"
          nodes: "{{ groups['nodes'] }}"
          storage_vms: "{{ groups['storage_vms'] | default([]) }}"
