---
- name: Skip a VM that is absent, or whose node is not in the inventory
  ansible.builtin.meta: end_host
  when: vm_state | default('present') == 'absent' or vm_node not in groups['nodes']

- name: Copy the OSD options of its node
  ansible.builtin.import_tasks: options.yml

- name: Copy the plan of its node, and the names that the disks have here
  ansible.builtin.set_fact:
    cairn_plan: "{{ hostvars[vm_node].cairn_plan }}"
    ceph_osd_devices: "{{ hostvars[vm_node].cairn_plan.storage_vms[inventory_hostname].devices }}"
    ceph_osd_filter: {}
