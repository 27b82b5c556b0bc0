---
# In check mode, moved disks are still in their old pools.
_vm_moving: "{{ ansible_check_mode | ternary(cairn_plan.moves | map(attribute='name') | list, []) }}"
# In check mode, removed VMs still run, and rbd_image refuses images that are in use.
_vm_open_disks: "{{ ansible_check_mode | ternary(cairn_plan.disks_in_use, []) }}"
# The first node reports the VMs of the cluster, so that each appears once.
_vm_restarts: >-
  {{ _vm_domains.domains | default([])
     + ((_vm_cluster.vms | default([])) if inventory_hostname == ansible_play_hosts[0] else []) }}
_vm_placed: "{{ _vm_cluster.vms | default([]) | selectattr('placement', 'defined') | map(attribute='placement') }}"
# Only the backup knows the hardware of a VM that comes from it.
_vm_hardware: >-
  {{ cairn_plan.hardware
     | combine(_vm_restored.vms | default([]) | selectattr('hardware', 'defined') | items2dict(key_name='name', value_name='hardware')) }}
