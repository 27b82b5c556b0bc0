---
# The packages that the role base installs.
_preflight_base: "{{ lookup('ansible.builtin.file', role_path ~ '/../base/vars/main.yml') | ansible.builtin.from_yaml }}"
# What node_info needs to know of the node that it asks. A wrong value counts as not set here; the last task reports it.
_preflight_asked: "{{ _preflight_other | default(inventory_hostname) }}"
_preflight_names: [
  backup_repository, base_packages, ceph_osd_db_devices, ceph_osd_devices, ceph_osd_filter, ceph_pools, ceph_repository, ha_enabled, mirror_secret,
  mirror_sites, network_bgp, network_dns, network_isolated, network_overlays, network_security_groups]
_preflight_own: "{{ dict(_preflight_names | zip(query('cairn.hci.checked', *_preflight_names, host=_preflight_asked, strict=false))) }}"
_preflight_osd_devices: "{{ _preflight_own.ceph_osd_devices or (['/dev/*'] if _preflight_own.ceph_osd_filter else []) }}"
# As in the role cairn.
_preflight_monitored: "{{ lookup('cairn.hci.checked', 'monitoring_exporters', default=groups['manager'] | default([]) | length > 0, strict=false) }}"
_preflight_packages: >-
  {{ [_preflight_base.base_required_packages, _preflight_own.base_packages,
      _preflight_own.ha_enabled | ternary(_preflight_base.base_ha_packages, []),
      _preflight_own.backup_repository | ternary(_preflight_base.base_backup_packages, []),
      (_preflight_own.backup_repository or '').startswith('nfs:') | ternary(['nfs-common'], []),
      _preflight_own.network_security_groups | ternary(['nftables'], []),
      _preflight_own.network_overlays | ternary(['nftables'], []),
      _preflight_own.network_dns | ternary(['knot'], []),
      _preflight_own.mirror_sites | ternary(_preflight_base.base_mirror_packages, []),
      _preflight_own.network_isolated | ternary(_preflight_base.base_ovn_packages, []),
      (_preflight_own.network_isolated and _preflight_own.network_bgp) | ternary(_preflight_base.base_bgp_packages, []),
      _preflight_monitored | ternary(_preflight_base.base_monitoring_packages, []),
      (_preflight_own.ha_enabled and _preflight_monitored) | ternary(_preflight_base.base_ha_monitoring_packages, [])] | flatten }}

# Each node tests the BMC of the next one, because many BMCs can't be reached from their own server.
_preflight_ring: "{{ groups['nodes'] | reject('in', _preflight_leaving | default([])) | list }}"
_preflight_next: "{{ _preflight_ring[(_preflight_ring.index(_preflight_asked) + 1) % _preflight_ring | length] }}"
_preflight_bmc: >-
  {{ dict(lookup('cairn.hci.checked', 'ha_bmc', host=_preflight_next, default={}, strict=false), name=_preflight_next)
     if query('cairn.hci.checked', 'ha_enabled', 'ha_fencing', host=_preflight_next, strict=false) is all else {} }}
# Both clusters are asked for the VMs that they have.
_preflight_mirror:
  sites: "{{ _preflight_own.mirror_sites }}"
  secret: "{{ _preflight_own.mirror_secret or '' }}"
  pool: "{{ _preflight_own.ceph_pools | first | default('vms') }}"
_preflight_bmc_option: "{{ _preflight_bmc if _preflight_bmc.keys() is superset(['address', 'user', 'password']) else omit }}"

# The nodes that have found images in Ceph. A new cluster has none.
_preflight_readers: >-
  {{ cairn_plan.nodes | map('extract', hostvars) | selectattr('ansible_facts.cairn_node.images', 'defined')
     | selectattr('ansible_facts.cairn_node.images') | map(attribute='inventory_hostname') }}
