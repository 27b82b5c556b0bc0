---
# Imported by demote.yml and resync.yml, which sets mirror_discard.
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../../steps/ask.yml
  vars:
    _verb: second_cluster

- name: Give VMs to the second cluster
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars:
    mirror_names: "{{ vms | default([]) | cairn.hci.comma_separated }}"
    mirror_away: "{{ mirror_names | cairn.hci.named({'role': 'secondary'}) }}"
  tasks:
    # Before any VM is shut down.
    - name: Fail if the second cluster can't have the VMs
      cairn.hci.step:
        mirrored_vm:
          vms: "{{ mirror_away }}"
          discard: "{{ mirror_discard }}"
      check_mode: true
      changed_when: false
      register: mirror_look

    - name: Shut the VMs down
      cairn.hci.vm_power:
        vms: "{{ mirror_look.vms | selectattr('defined') | map(attribute='name') | cairn.hci.named({'power': 'stopped'}) }}"
      when: mirror_look.vms | selectattr('defined') | list | length > 0

    - name: Give the disks away, and wait until the second cluster has everything
      cairn.hci.step:
        mirrored_vm:
          vms: "{{ mirror_away }}"
          discard: "{{ mirror_discard }}"
          wait: "{{ mirror_timeout | default(3600) | int(3600) }}"
