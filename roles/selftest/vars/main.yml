---
# Each step registers the state of the run as _selftest_run, on all nodes.
_selftest_plan: "{{ _selftest_run.state.plan }}"
_selftest_own: "{{ _selftest_plan.probes[inventory_hostname] }}"
_selftest_nodes: "{{ ansible_play_hosts | map('extract', hostvars) }}"
_selftest_scripts: "{{ query('ansible.builtin.fileglob', role_path ~ '/files/guest/*') }}"
_selftest_bmc: "{{ lookup('cairn.hci.checked', 'ha_bmc', host=_selftest_own.bmc) }}"
_selftest_disks: "{{ _selftest_plan.disks | dict2items | selectattr('value.node', 'eq', inventory_hostname) | items2dict }}"
