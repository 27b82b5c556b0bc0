---
_verify_questions:
  wait: "{{ lookup('cairn.hci.checked', 'verify_timeout') }}"
  # A playbook that fills new disks sets _verify_ignored, and waits for Ceph itself, with a display of the progress.
  # A drained node has flags. On any other node, they are reported later.
  ignore: "{{ cairn_plan.expected_checks + _verify_ignored | default([]) + ['OSD_FLAGS'] }}"
  away: "{{ cairn_plan.absent | list if cairn_plan.ceph is none else omit }}"
  pacemaker: "{{ cairn_plan.ha is not none }}"
  pool: "{{ cairn_plan.vm_pool }}"
  disks: "{{ cairn_plan.ha_disks if cairn_plan.ha is not none else {} }}"
  addresses: "{{ dict(_verify_members | map(attribute='name') | zip(_verify_members | map(attribute='addresses') | map('first'))) }}"
  ovn: "{{ cairn_plan.ovn is not none }}"
  ovn_ignore: "{{ _verify_later if cairn_plan.ovn is not none else [] }}"
  since: "{{ ansible_facts.cairn_node.run_began | default(none) }}"
  certificates: "{{ cairn_plan.nodes | list }}"
_verify_members: "{{ cairn_plan.ha.members if cairn_plan.ha is not none else [] }}"
# Nodes that don't have the databases yet, because --limit or --tags has left them out.
_verify_later: >-
  {{ cairn_plan.ovn.central | map('extract', hostvars) | rejectattr('ansible_facts.cairn_node.ovn_databases') | rejectattr('_ovn_files', 'defined')
     | map(attribute='inventory_hostname') | map('extract', cairn_plan.nodes, 'storage_ip') }}
# Nobody can log in while a VM is being installed, nor to Windows with this user, nor to a VM that only others like it reach.
# A VM that ran all along has no start to wait for, and only gets a changed address at its next one.
_verify_wait: >-
  {{ 0 if _verify_ran and lookup('cairn.hci.checked', 'vm_restart') != 'allowed' else
     lookup('cairn.hci.checked', 'vm_wait', default=0 if _verify_closed else 600) }}
_verify_closed: >-
  {{ lookup('cairn.hci.checked', 'vm_cdroms') is truthy or lookup('cairn.hci.checked', 'vm_os') == 'windows' or _verify_foreign or _verify_unplugged
     or _verify_nics | map(attribute='network', default='') is subset(_verify_alone) and _verify_nics | selectattr('floating', 'defined') | length == 0 }}
_verify_nics: "{{ lookup('cairn.hci.checked', 'vm_nics', default=[{}]) }}"
_verify_ran: "{{ hostvars[groups['nodes'][0]].cairn_plan.vms[inventory_hostname].runs | default(false) }}"
_verify_unplugged: "{{ hostvars[groups['nodes'][0]].cairn_plan.vms[inventory_hostname].unplugged | default(false) }}"
# Neither cloud-init nor the inventory says how to reach it, as with an empty disk or an imported VM.
_verify_foreign: "{{ not lookup('cairn.hci.checked', 'vm_image') and 'ansible_host' not in hostvars[inventory_hostname] }}"
# Without the plugin isolated_vms, only the plan has its address.
_verify_pooled: >-
  {{ 'ansible_host' not in hostvars[inventory_hostname] and 'ansible_ssh_host' not in hostvars[inventory_hostname]
     and hostvars[groups['nodes'][0]].cairn_plan.vms[inventory_hostname].address | default(none) is not none }}
_verify_alone: >-
  {{ (hostvars[groups['nodes'][0]].cairn_plan.ovn | default({}, true)).networks | default({}) | dict2items
     | rejectattr('value.reached') | map(attribute='key') }}
