---
# plugin_utils/vm/steps.py says what each stage calls. The manager's tasks make the same calls.
- name: Prepare the disks and seeds
  ansible.builtin.import_tasks: disks.yml
  when: _vm_changes

- name: Tell the nodes which addresses the VMs have from pools
  ansible.builtin.include_tasks: addresses.yml
  when: cairn_plan.leases | default(none) is not none or '/etc/cairn/addresses.json' in cairn_node.files | default({}, true)

- name: Configure the isolated networks
  ansible.builtin.include_tasks: networks.yml
  when: cairn_plan.ovn is not none and _vm_rules

# Playbooks that add VMs run only this role.
- name: Set up the security groups of VMs on bridges
  ansible.builtin.include_role:
    name: cairn.hci.libvirt
    tasks_from: protection
  when: cairn_plan.protection.members | length > 0 and _vm_rules

- name: Let a new interface of the manager or a storage server use its reserved address
  ansible.builtin.include_role: {name: cairn.hci.network, tasks_from: firewall, rolespec_validate: false}
  when: cairn_plan.firewall.new_macs | length > 0 and _vm_changes and cairn_node.rules.firewall is defined

- name: Define, change, start and stop the VMs of the cluster
  cairn.hci.step:
    vm_steps:
      steps: "{{ cairn_plan | cairn.hci.vm_steps('cluster', cairn_plan.speaker, hostvars, restored=_vm_restored, **_vm_limits) }}"
      as_of: "{{ _vm_as_of }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  register: _vm_cluster
  when: (cairn_plan.ha is not none or cairn_plan.records | length > 0 or cairn_plan.labels | length > 0) and _vm_changes

- name: Show where new VMs run, and why
  ansible.builtin.debug:
    msg: "{{ _vm_placed }}"
  run_once: true
  when: _vm_placed | length > 0

- name: Reserve PCI devices for VMs
  cairn.hci.pci_device:
    devices: "{{ cairn_plan.nodes[inventory_hostname].pci_devices }}"
  when:
    - cairn_plan.nodes[inventory_hostname].pci_devices | length > 0 and _vm_changes
    # In check mode, the reboot that enables the IOMMU has not happened.
    - not (ansible_check_mode and cairn_plan.nodes[inventory_hostname].kernel.reboot)

- name: Define, change, start and stop the VMs of each node
  cairn.hci.step:
    vm_steps:
      steps: "{{ cairn_plan | cairn.hci.vm_steps('node', inventory_hostname, hostvars, restored=_vm_restored, **_vm_limits) }}"
      as_of: "{{ _vm_as_of }}"
  register: _vm_domains
  when: cairn_plan.domains[inventory_hostname] | length > 0 and _vm_changes

# Not before all VMs have moved to bridges. Servers may have an Open vSwitch of their own, but never this file.
- name: Remove OVN
  ansible.builtin.include_role: {name: cairn.hci.ovn, tasks_from: remove}
  when: _vm_rules and cairn_plan.ovn is none and '/etc/systemd/system/ovn-controller.service.d/cairn-ovn.conf' in cairn_node.files | default({}, true)

- name: Show which VMs would start, stop or restart, and which disks they would get or lose
  ansible.builtin.debug:
    msg: "{{ _vm_effects }}"
  run_once: true
  when: [_vm_predicts, _vm_effects | length > 0]

- name: Show which changes need a restart
  ansible.builtin.debug:
    msg: "{{ item.name }}: {{ item.restart_fields | join(', ') }} will change at the next start (or now, with vm_restart: allowed)."
  loop: "{{ _vm_restarts | selectattr('restart_required', 'defined') | rejectattr('name', 'in', _vm_moving) }}"
  loop_control:
    label: "{{ item.name }}"

- name: Remove the disks and seeds of removed VMs
  ansible.builtin.import_tasks: remove.yml
  when: _vm_changes
