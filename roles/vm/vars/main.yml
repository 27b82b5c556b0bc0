---
# In check mode, moved disks are still in their old pools.
_vm_moving: "{{ ansible_check_mode | ternary(cairn_plan.moves | map(attribute='name') | list, []) }}"
# In check mode, removed VMs still run, and rbd_image refuses images that are in use.
_vm_open_disks: "{{ cairn_plan.disks_in_use | selectattr('name', 'match', _vm_own_disks) if ansible_check_mode else [] }}"
_vm_own_disks: "({{ _only_vms | map('regex_escape') | join('|') if _only_vms is defined else '.*' }})[.]"
# The first node reports the VMs of the cluster, so that each appears once.
_vm_restarts: >-
  {{ _vm_domains.objects.domain | default([])
     + ((_vm_cluster.objects.vm | default([])) if inventory_hostname == ansible_play_hosts[0] else []) }}
_vm_placed: "{{ _vm_cluster.objects.vm | default([]) | selectattr('placement', 'defined') | map(attribute='placement') }}"
_vm_restored: >-
  {{ _vm_disks.objects.restored_vm | default([]) + cairn_plan.holders.values() | unique | map('extract', hostvars)
     | map(attribute='_vm_local_disks.objects.restored_vm', default=[]) | flatten }}
_vm_timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
# A VM that somebody has changed since is left alone.
_vm_as_of: "{{ ansible_facts.cairn_node.run_began | default(omit) }}"
# After its tasks, the manager only needs what follows from the VMs.
_vm_changes: "{{ not _only_followers | default(false) }}"
_vm_rules: "{{ _vm_changes and not _vm_keeps_rules | default(false) }}"
# The manager knows which VMs are being renamed, or are getting their disks back from the trash.
_vm_unfinished: "{{ _unfinished_vms | default([]) }}"
# With --limit, nobody would make their local disks, which would then count as lost.
_vm_beyond_limit: >-
  {{ (cairn_plan.holders | dict2items | rejectattr('value', 'in', ansible_play_hosts_all) | map(attribute='key')) if ansible_limit is defined else [] }}
_vm_spared: "{{ _vm_unfinished + cairn_plan.out_of_reach + _vm_beyond_limit + _vm_left_out | default([]) }}"
# The manager's changes, and the playbooks that make one VM, name the VMs that they may change, and those that they may start or stop.
_vm_outside: "{{ cairn_plan.vms | list | difference(_only_vms) if _only_vms is defined else [] }}"
_vm_limits: {spared: "{{ _vm_spared }}", only: "{{ _only_vms | default(none) }}", powered: "{{ _powered_vms | default(none) }}"}
# The manager shows its own sentences.
_vm_predicts: "{{ ansible_check_mode and _powered_vms is undefined }}"
_vm_effects: >-
  {{ ([_vm_disks | default({}), _vm_cluster | default({})] + ansible_play_hosts | map('extract', hostvars) | map(attribute='_vm_local_disks', default={})
      + ansible_play_hosts | map('extract', hostvars) | map(attribute='_vm_domains', default={}))
     | map(attribute='diff', default=[]) | flatten | cairn.hci.vm_effects }}
