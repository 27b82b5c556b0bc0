---
# ansible-playbook playbooks/vm/rollback.yml -e vm=web1 -e snapshot=before-upgrade
#
# If this is interrupted, the VM stays off. Run it again to finish.
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: one_snapshot
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_lock: false # The VM is claimed instead.
    need_pacemaker: "{{ ha_enabled | default(true) }}"

- name: Roll a VM back
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Roll all disks back
      cairn.hci.vm_snapshot:
        vm: "{{ vm }}"
        name: "{{ snapshot }}"
        state: rolled_back
        shutdown_timeout: "{{ [vm] | cairn.hci.shutdown_timeout(hostvars) }}"
        nodes: "{{ groups['nodes'] }}"
        by: "{{ awx_user_name | default(lookup('ansible.builtin.env', 'USER'), true) }}"
        storage_vms: "{{ groups['storage_vms'] | default([]) }}"
