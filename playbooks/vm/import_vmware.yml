---
# ansible-playbook playbooks/vm/import_vmware.yml -e source=vmware://root@esxi1 -e @secret.yml -e 'machines=web*,db1' [--check]
- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: ../steps/inventory.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: import_vmware
    need_pacemaker: "{{ ha_enabled | default(true) }}"
    need_images: true

# This changes nothing.
- name: Choose what the old machines become
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  max_fail_percentage: 0
  tasks:
    - name: Read the old machines
      ansible.builtin.import_tasks: foreign/read_vmware.yml

    - name: Choose the variables of the VMs
      cairn.hci.verb:
        checks: [vmware_choose]
        answers:
          bridges: "{{ groups['nodes'] | map('extract', hostvars) | map(attribute='network_bridges', default={}) | map('list') | flatten | unique }}"
          isolated: "{{ query('cairn.hci.checked', 'network_isolated', 'network_overlays', strict=false) | select | map('list') | flatten }}"
      register: vmware_chosen

    - name: Show what is carried over, and what is not
      ansible.builtin.debug:
        msg: "{{ vmware_chosen.lines }}"

    - name: Add the VMs to the inventory of this run
      ansible.builtin.add_host: "{{ {'vm_clock': 'utc'} | combine(item.value, {'name': item.key, 'groups': ['vms'], 'inventory_dir': inventory_dir}) }}"
      loop: "{{ vmware_chosen.new | dict2items }}"
      loop_control: {label: "{{ item.key }}"}
      changed_when: false

- name: Check the inventory and the nodes
  ansible.builtin.import_playbook: ../steps/preflight.yml

- name: Move the VMs
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    vmware_login: "{{ _asked.vmware | combine({'password': url_password | string}) }}"
    vmware_share: "{{ vmware_shared.shares[inventory_hostname] | default([]) }}"
    vmware_copies: "{{ vmware_share | selectattr('name', 'in', vmware_arrived.ready) | map('combine', {'exists': true}) }}"
    # With pipelining, no password is written to a file.
    ansible_pipelining: true
  tasks:
    - name: Choose the node that reads each VM
      cairn.hci.verb:
        checks: [vmware_share]
      run_once: true
      register: vmware_shared

    # Each node must have room before any begins.
    - name: Check that the disks fit
      cairn.hci.step:
        vsphere_import:
          vsphere: "{{ vmware_login }}"
          vms: "{{ vmware_share }}"
      check_mode: true
      changed_when: false
      when: vmware_share | length > 0 and vmware_shared.readers | length > 1

    # Otherwise, a repetition would take the disks for those of removed VMs.
    - name: Give the VMs identities
      cairn.hci.step:
        vm_identity:
          vms: "{{ cairn_plan.identities | selectattr('name', 'in', vmware_shared.shares.values() | flatten | map(attribute='name') | list) }}"
          pool: "{{ cairn_plan.vm_pool }}"
      delegate_to: "{{ cairn_plan.speaker }}"
      run_once: true

    - name: Shut the old machines down, and create the disks
      cairn.hci.step:
        vsphere_import:
          vsphere: "{{ vmware_login }}"
          vms: "{{ vmware_share }}"
          shutdown_timeout: "{{ shutdown_timeout | default(300, true) }}"
      when: vmware_share | length > 0
      register: vmware_prepared

    - name: Choose the VMs that can start
      cairn.hci.verb:
        checks: [vmware_ready]
      run_once: true
      register: vmware_arrived

    - name: Start the VMs
      tags: vm
      block:
        - name: Start the VMs
          ansible.builtin.import_role:
            name: cairn.hci.vm
          vars:
            _only_vms: "{{ vmware_arrived.ready }}"
            _vm_left_out: "{{ vmware_arrived.spared }}"
      # Those that run still need their disks.
      rescue:
        - name: Record why a VM has not started
          ansible.builtin.set_fact:
            vmware_unstarted: "{{ ansible_failed_result.msg | default('') }}"

    - name: Copy the disks while the VMs run
      cairn.hci.step:
        vsphere_import:
          vsphere: "{{ vmware_login }}"
          vms: "{{ vmware_copies }}"
          copied: true
      when: vmware_copies | length > 0 and not ansible_check_mode
      register: vmware_copied
      # The lines for the inventory come first; the last task fails with this error.
      failed_when: false

    - name: Show the lines for the inventory
      ansible.builtin.debug:
        msg: "{{ ['To keep the VMs, add this to the inventory:'] + (vmware_arrived.new | cairn.hci.inventory_lines).splitlines() }}"
      run_once: true
      when: vmware_arrived.new | length > 0 and not ansible_check_mode

    - name: Show all that an import would do
      ansible.builtin.debug:
        msg: "{{ vmware_arrived.lines }}"
      run_once: true
      when: ansible_check_mode

    - name: Fail if VMs are left behind
      cairn.hci.verb:
        checks: [vmware_end]
      run_once: true
