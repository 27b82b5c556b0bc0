---
_verify_hosts: "{{ ansible_play_hosts }}"
# Without a node that is being removed.
_verify_groups: "{{ dict(groups, nodes=groups['nodes'] | select('in', cairn_plan.nodes) | list) }}"
_verify_by_node: "{{ dict(_verify_hosts | zip(_verify_hosts | map('extract', hostvars, ['_verify_domains', 'domains']))) }}"
_verify_state: {ceph: "{{ _verify_ceph.ceph }}", ha: "{{ _verify_ha.ha | default(none) }}", domains: "{{ _verify_by_node }}"}
# The role libvirt has just read them, unless --tags left it out.
_verify_certificates: "{{ _libvirt_tls.certificates | default(_verify_tls.certificates) }}"
# A playbook that fills new disks waits for Ceph itself, with a display of the progress.
_verify_plan: "{{ cairn_plan | combine({'expected_checks': cairn_plan.expected_checks + _verify_ignored | default([])}) }}"
_verify_problems: >-
  {{ _verify_plan | cairn.hci.cluster_problems(_verify_ceph.ceph, _verify_by_node, _verify_ha.ha | default(none))
     + _verify_databases + _verify_certificates | cairn.hci.ending
     + (_verify_ceph.ceph.backups.problems if _verify_backups | default(false) else []) }}
_verify_databases: >-
  {{ cairn_plan.nodes | dict2items | selectattr('value.storage_ip', 'in', (_verify_ovn.ovn | default({})).lost | default([]))
     | map(attribute='key') | map('regex_replace', '$', ': ' ~ _verify_cut_off) }}
# Nodes that don't have the databases yet, because --limit or --tags has left them out.
_verify_later: >-
  {{ cairn_plan.ovn.central | map('extract', hostvars) | rejectattr('ansible_facts.cairn_node.ovn_databases') | rejectattr('_ovn_files', 'defined')
     | map(attribute='inventory_hostname') | map('extract', cairn_plan.nodes, 'storage_ip') }}
_verify_cut_off: OVN's databases don't respond or are cut off from the others; run 'systemctl restart ovn-central' there.
# In a healthy cluster, the remaining checks of Ceph are about past events.
_verify_warnings: >-
  {{ _verify_ceph.ceph.checks + _verify_ceph.ceph.notes + _verify_certificates | cairn.hci.ending(60) + _verify_risky
     + _verify_ha.ha.notes | default([]) + cairn_plan | cairn.hci.waiting_updates(hostvars)
     + ([_verify_bare | join(', ') ~ ': no backup yet; see docs/handbook/recovery/backup-alerts.md#vms-without-a-backup']
        if _verify_backups | default(false) and _verify_bare | length > 0 else []) }}
# Only verify.yml sets _verify_backups: other playbooks have done their work even if a backup is late.
_verify_bare: >-
  {{ cairn_plan.vms | dict2items | selectattr('value.state', 'equalto', 'present') | map(attribute='key')
     | difference(cairn_plan.storage_vms | list + _verify_ceph.ceph.backups.vms) | sort }}
# See the module ceph_pool: it raises min_size once the data is copied.
_verify_risky: >-
  {{ _verify_ceph.ceph.pools | selectattr('size', 'gt', 2) | selectattr('min_size', 'equalto', 1) | map(attribute='name')
     | map('regex_replace', '$', ': writes need only one copy (min_size 1); run site.yml again if the inventory says otherwise') }}
# Nobody can log in while a VM is being installed, nor to Windows with this user, nor to a VM that only others like it reach.
# A VM that ran all along has no start to wait for, and only gets a changed address at its next one.
_verify_wait: >-
  {{ 0 if _verify_ran and lookup('cairn.hci.checked', 'vm_restart') != 'allowed' else
     lookup('cairn.hci.checked', 'vm_wait', default=0 if _verify_closed else 600) }}
_verify_closed: >-
  {{ lookup('cairn.hci.checked', 'vm_cdroms') is truthy or lookup('cairn.hci.checked', 'vm_os') == 'windows' or _verify_foreign
     or _verify_nics | map(attribute='network', default='') is subset(_verify_alone) and _verify_nics | selectattr('floating', 'defined') | length == 0 }}
_verify_nics: "{{ lookup('cairn.hci.checked', 'vm_nics', default=[{}]) }}"
_verify_ran: "{{ hostvars[groups['nodes'][0]].cairn_plan.vms[inventory_hostname].runs | default(false) }}"
# Neither cloud-init nor the inventory says how to reach it, as with an empty disk or an imported VM.
_verify_foreign: "{{ not lookup('cairn.hci.checked', 'vm_image') and 'ansible_host' not in hostvars[inventory_hostname] }}"
# Without the plugin isolated_vms, only the plan has its address.
_verify_pooled: >-
  {{ 'ansible_host' not in hostvars[inventory_hostname] and 'ansible_ssh_host' not in hostvars[inventory_hostname]
     and hostvars[groups['nodes'][0]].cairn_plan.vms[inventory_hostname].address | default(none) is not none }}
_verify_alone: >-
  {{ (hostvars[groups['nodes'][0]].cairn_plan.ovn | default({}, true)).networks | default({}) | dict2items
     | rejectattr('value.reached') | map(attribute='key') }}
_verify_changed_vms: >-
  {{ (groups['nodes'] | map('extract', hostvars) | map(attribute='_vm_domains', default={}) | map(attribute='domains', default=[])
      + groups['nodes'] | map('extract', hostvars) | map(attribute='_vm_cluster', default={}) | map(attribute='vms', default=[]))
     | flatten | selectattr('changed') | selectattr('power', 'defined') | selectattr('power', 'equalto', 'running') | map(attribute='name') | unique }}
_verify_summary: >-
  {{ cairn_plan.nodes | length }} nodes, {{ _verify_ceph.ceph.osds | length }} OSDs,
  {{ cairn_plan.vms | length }} VMs: the cluster matches the inventory.
_verify_members: "{{ cairn_plan.ha.members }}"
