---
# ansible-playbook playbooks/vm/remove_snapshot.yml -e vm=web1 -e snapshot=before-upgrade
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    need_pacemaker: "{{ ha_enabled | default(true) }}"

- name: Remove snapshots of a VM
  hosts: speakers[0]
  gather_facts: false
  tasks:
    - name: Fail if no snapshot is given
      ansible.builtin.assert:
        that: vm | default('', true) | length > 0 and snapshot | default('', true) | length > 0
        fail_msg: No snapshot is given; pass the VM and the snapshot, such as -e vm=web1 -e snapshot=before-upgrade.
        quiet: true

    - name: Remove the snapshots
      cairn.hci.vm_snapshot:
        snapshots: "{{ snapshot | default('') | cairn.hci.comma_separated | cairn.hci.named({'vm': vm, 'state': 'absent'}) }}"
