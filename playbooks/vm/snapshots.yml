---
# ansible-playbook playbooks/vm/snapshots.yml [-e vms=web1,db1]
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: none
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_pacemaker: false
    cluster_lock: false

- name: List the snapshots of VMs
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Get the snapshots
      cairn.hci.vm_snapshot_info:
        name: "{{ _asked.vms_at[inventory_hostname] | default(vms | default(vm | default([], true), true), true) | cairn.hci.comma_separated or omit }}"
      register: snapshots_found

    - name: Show the snapshots
      ansible.builtin.debug:
        msg: "{{ snapshots_found.vms | cairn.hci.snapshot_table }}"
