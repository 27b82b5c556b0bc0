---
- name: Prepare the disks and seeds
  ansible.builtin.import_tasks: disks.yml

- name: Tell the nodes which addresses the VMs have from pools
  ansible.builtin.include_tasks: addresses.yml
  when: cairn_plan.leases | default(none) is not none or '/etc/cairn/addresses.json' in cairn_node.files | default({}, true)

- name: Configure the isolated networks
  ansible.builtin.include_tasks: networks.yml
  when: cairn_plan.ovn is not none

# Playbooks that add VMs run only this role.
- name: Set up the security groups of VMs on bridges
  ansible.builtin.include_role:
    name: cairn.hci.libvirt
    tasks_from: protection
  when: cairn_plan.protection is not none

- name: Define, change, start and stop the VMs of the cluster
  cairn.hci.vm:
    vms: "{{ cairn_plan.ha_vms + (cairn_plan.ha_released | cairn.hci.named({'state': 'absent'})) }}"
    # The processor of a witness must not limit the VMs'.
    members: "{{ cairn_plan.ha.members | map(attribute='name') | reject('in', cairn_plan.ha.witnesses) }}"
    pool: "{{ cairn_plan.vm_pool }}"
    domain_type: "{{ cairn_plan.nodes[cairn_plan.speaker].vm_domain_type }}"
    new_hardware: "{{ _vm_hardware }}"
    ceph_user: "{{ cairn_guest_client.removeprefix('client.') }}"
    ceph_secret_uuid: "{{ cairn_plan.secret_uuid }}"
    warn_of_defaults: false
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  register: _vm_cluster
  when: cairn_plan.ha is not none

- name: Show where new VMs run, and why
  ansible.builtin.debug:
    msg: "{{ _vm_placed }}"
  run_once: true
  when: _vm_placed | length > 0

- name: Reserve PCI devices for VMs
  cairn.hci.pci_device:
    devices: "{{ cairn_plan.nodes[inventory_hostname].pci_devices }}"
  when:
    - cairn_plan.nodes[inventory_hostname].pci_devices | length > 0
    # In check mode, the reboot that enables the IOMMU has not happened.
    - not (ansible_check_mode and cairn_plan.nodes[inventory_hostname].kernel.reboot)

- name: Define, change, start and stop the VMs of each node
  cairn.hci.domain:
    domains: "{{ cairn_plan.domains[inventory_hostname] }}"
    domain_type: "{{ cairn_plan.nodes[inventory_hostname].vm_domain_type }}"
    new_hardware: "{{ _vm_hardware }}"
    ceph_user: "{{ cairn_guest_client.removeprefix('client.') }}"
    ceph_secret_uuid: "{{ cairn_plan.secret_uuid }}"
    warn_of_defaults: false
  register: _vm_domains
  when: cairn_plan.domains[inventory_hostname] | length > 0

# Not before all VMs have moved to bridges. Servers may have an Open vSwitch of their own, but never this file.
- name: Remove OVN
  ansible.builtin.include_role:
    name: cairn.hci.ovn
    tasks_from: remove
  when: cairn_plan.ovn is none and '/etc/systemd/system/ovn-controller.service.d/cairn-ovn.conf' in cairn_node.files | default({}, true)

- name: Show which changes need a restart
  ansible.builtin.debug:
    msg: "{{ item.name }}: {{ item.restart_fields | join(', ') }} will change at the next start (or now, with vm_restart: allowed)."
  loop: "{{ _vm_restarts | selectattr('restart_required', 'defined') | rejectattr('name', 'in', _vm_moving) }}"
  loop_control:
    label: "{{ item.name }}"

- name: Remove the disks and seeds of removed VMs
  ansible.builtin.import_tasks: remove.yml
