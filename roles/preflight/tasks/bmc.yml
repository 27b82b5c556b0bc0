---
# Not before all nodes have answered, because only they together know which certificates are pinned.
- name: Log in to the BMCs with Redfish
  cairn.hci.node_info:
    only_bmc: true
    bmc: "{{ lookup('cairn.hci.node_option', 'bmc_login', leaving=_preflight_leaving | default([]), accepted=bmc_fingerprint | default('')) }}"
  vars:
    ansible_pipelining: true
  when: _preflight_node.node.ha.bmc.certificate is defined
  register: _preflight_bmc
  failed_when: false # The module preflight reports what is wrong.
