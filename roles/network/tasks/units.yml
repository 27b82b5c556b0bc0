---
# Included by the role base, before it installs the packages.
- name: Mark FRR as ours
  cairn.hci.config_file:
    files: ["{{ __network_frr_unit }}"]
  when: __network_frr
