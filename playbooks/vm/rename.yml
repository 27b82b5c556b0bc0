---
# Rename web1 to www1 in the inventory, and then: ansible-playbook playbooks/vm/rename.yml -e vm=web1 -e new_name=www1
#
# If this is interrupted, run it again.
- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: ../steps/inventory.yml

- name: Wake the sleeping nodes before the VM is shut down
  ansible.builtin.import_playbook: ../steps/wake.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: rename
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_pacemaker: "{{ ha_enabled | default(true) }}"

- name: Rename a VM
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Shut the VM down and rename it
      cairn.hci.vm_rename:
        vms: [{name: "{{ vm }}", to: "{{ new_name }}"}]
        shutdown_timeout: "{{ [new_name] | cairn.hci.shutdown_timeout(hostvars) }}"
        nodes: "{{ groups['nodes'] }}"
        storage_vms: "{{ groups['storage_vms'] | default([]) }}"

- name: Check the inventory and the nodes
  ansible.builtin.import_playbook: ../steps/preflight.yml
  vars:
    _preflight_repairing: true

- name: Start the VM
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    _only_vms: ["{{ new_name }}"]
  roles:
    # The nodes' schedules know VMs by name.
    - {role: cairn.hci.backup, tags: backup}
    - {role: cairn.hci.mirror, tags: mirror}
    - {role: cairn.hci.vm, tags: vm}
