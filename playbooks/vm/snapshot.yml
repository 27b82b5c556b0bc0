---
# ansible-playbook playbooks/vm/snapshot.yml -e vms=web1,db1 [-e snapshot=before-upgrade] [-e 'reason="Debian 14"']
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
  vars:
    snapshot_names: "{{ _asked.vms_at[inventory_hostname] | default(vms | default([], true), true) | cairn.hci.comma_separated }}"
    snapshot_new:
      name: "{{ snapshot | default('', true) or now(utc=true, fmt='manual-%Y-%m-%d-%H%M%S') }}"
      reason: "{{ reason | default('', true) }}"
  tasks:
    - name: Take the snapshots
      cairn.hci.vm_snapshot:
        snapshots: "{{ snapshot_names | cairn.hci.named(snapshot_new, 'vm') }}"
        nodes: "{{ groups['nodes'] }}"
        by: "{{ awx_user_name | default(lookup('ansible.builtin.env', 'USER'), true) }}"
        storage_vms: "{{ groups['storage_vms'] | default([]) }}"
