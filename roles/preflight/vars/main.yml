---
# The packages that the role base installs.
_preflight_base: "{{ lookup('ansible.builtin.file', role_path ~ '/../base/vars/main.yml') | ansible.builtin.from_yaml }}"
_preflight_ha: "{{ ha_enabled | default(true) | bool }}"
# As in the role cairn.
_preflight_monitored: "{{ monitoring_exporters | default(groups['manager'] | default([]) | length > 0, true) | bool }}"
_preflight_packages: >-
  {{ [_preflight_base.base_required_packages, base_packages | default([]),
      _preflight_ha | ternary(_preflight_base.base_ha_packages, []),
      (backup_repository | default('', true) | length > 0) | ternary(_preflight_base.base_backup_packages, []),
      (backup_repository | default('', true)).startswith('nfs:') | ternary(['nfs-common'], []),
      (lookup('cairn.hci.renamed', 'network_security_groups') | default({}, true) | length > 0) | ternary(['nftables'], []),
      (network_overlays | default({}, true) | length > 0) | ternary(['nftables'], []),
      (network_dns | default({}, true) | length > 0) | ternary(['knot'], []),
      (mirror_sites is defined) | ternary(_preflight_base.base_mirror_packages, []),
      (network_isolated | default({}, true) | length > 0) | ternary(_preflight_base.base_ovn_packages, []),
      (network_isolated | default({}, true) and network_bgp | default({}, true)) | ternary(_preflight_base.base_bgp_packages, []),
      _preflight_monitored | ternary(_preflight_base.base_monitoring_packages, []),
      (_preflight_ha and _preflight_monitored) | ternary(_preflight_base.base_ha_monitoring_packages, [])] | flatten }}

# Each node tests the BMC of the next one, because many BMCs can't be reached from their own server.
_preflight_asked: "{{ _preflight_other | default(inventory_hostname) }}"
_preflight_ring: "{{ groups['nodes'] | reject('in', _preflight_leaving | default([])) | list }}"
_preflight_next: "{{ _preflight_ring[(_preflight_ring.index(_preflight_asked) + 1) % _preflight_ring | length] }}"
# The keys of ha_bmc that node_info accepts. The last task reports unknown keys.
_preflight_bmc_keys: [type, address, port, user, password, privilege, verify, system, timeout]
_preflight_bmc: >-
  {{ dict(hostvars[_preflight_next].ha_bmc | default({}) | dict2items | selectattr('key', 'in', _preflight_bmc_keys) | items2dict,
          name=_preflight_next)
     if hostvars[_preflight_next].ha_enabled | default(true) and hostvars[_preflight_next].ha_fencing | default(true) else {} }}
# Both clusters are asked for the VMs that they have.
_preflight_mirror:
  sites: "{{ mirror_sites | default({}) }}"
  secret: "{{ mirror_secret | default('') }}"
  pool: "{{ ceph_pools | default({'vms': 0}) | first }}"
_preflight_bmc_option: "{{ _preflight_bmc if _preflight_bmc.keys() is superset(['address', 'user', 'password']) else omit }}"

# The nodes that have found images in Ceph. A new cluster has none.
_preflight_readers: >-
  {{ cairn_plan.nodes | map('extract', hostvars) | selectattr('ansible_facts.cairn_node.images', 'defined')
     | selectattr('ansible_facts.cairn_node.images') | map(attribute='inventory_hostname') }}
