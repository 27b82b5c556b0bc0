---
# ansible-playbook playbooks/vm/rollback.yml -e vm=... -e snapshot=... [-e with_memory=...]
# Made by `make docs`; edit its entry in playbooks/vars/verbs.yml, or its function in plugins/module_utils/verbs/.
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: rollback
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_lock: false # The VM is claimed instead.
    need_pacemaker: "{{ ha_enabled | default(true) }}"

- name: Roll a VM back
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Roll all disks back
      cairn.hci.step:
        run_verb:
          verb: snapshots:rollback
          answers:
            vm: "{{ vm | default('') }}"
            snapshot: "{{ snapshot | default('') }}"
            with_memory: "{{ with_memory | default('') }}"
            shutdown_timeout: "{{ [vm] | cairn.hci.shutdown_timeout(hostvars) }}"
          nodes: "{{ groups['nodes'] }}"
          storage_vms: "{{ groups['storage_vms'] | default([]) }}"
