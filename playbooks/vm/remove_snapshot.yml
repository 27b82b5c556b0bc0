---
# ansible-playbook playbooks/vm/remove_snapshot.yml -e vm=web1 -e snapshot=before-upgrade
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: one_snapshot
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_lock: false # The VM is claimed instead.
    need_pacemaker: "{{ ha_enabled | default(true) }}"

- name: Remove snapshots of a VM
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Remove the snapshots
      cairn.hci.vm_snapshot:
        snapshots: "{{ snapshot | default('') | cairn.hci.comma_separated | cairn.hci.named({'vm': vm, 'state': 'absent'}) }}"
