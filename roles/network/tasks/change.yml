---
- name: Change the network of this node
  cairn.hci.bridge:
    bridges: "{{ __network_links }}"
    rollback_timeout: "{{ lookup('cairn.hci.checked', 'network_rollback_timeout') }}"
  any_errors_fatal: true
