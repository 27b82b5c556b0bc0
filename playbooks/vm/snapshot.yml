---
# ansible-playbook playbooks/vm/snapshot.yml -e vms=... [-e snapshot=...] [-e reason=...] [-e with_memory=...]
# Made by `make docs`; edit its entry in playbooks/vars/verbs.yml, or its function in plugins/module_utils/verbs/.
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: snapshot
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_lock: false # The VM is claimed instead.
    need_pacemaker: "{{ ha_enabled | default(true) }}"

- name: Take snapshots of VMs
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Take the snapshots
      cairn.hci.step:
        run_verb:
          verb: snapshots:snapshot
          answers:
            vms: "{{ _asked.vms_at[inventory_hostname] | default(vms | default([], true), true) }}"
            snapshot: "{{ snapshot | default('') }}"
            reason: "{{ reason | default('') }}"
            with_memory: "{{ with_memory | default('') }}"
          nodes: "{{ groups['nodes'] }}"
          storage_vms: "{{ groups['storage_vms'] | default([]) }}"
