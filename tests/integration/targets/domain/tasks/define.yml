---
- name: Define the domain in check mode
  cairn.hci.domain: &define
    domains: ["{{ domain_options | combine({'power': 'running'}) }}"]
  check_mode: true
  register: domain_check

- name: Read the domain after check mode
  cairn.hci.domain_info:
    name: [cairn-test]
  register: domain_none

- name: Define the domain
  cairn.hci.domain: *define
  register: domain_new

- name: Define the domain again
  cairn.hci.domain: *define
  register: domain_again

- name: Check that the domain was defined once and runs
  ansible.builtin.assert:
    that:
      - domain_check is changed
      - domain_none.domains == []
      - domain_new is changed
      - domain_new.domains[0].power == 'running'
      - domain_new.domains[0].machine is match('pc-q35-')
      - domain_again is not changed
      - domain_again.domains[0].restart_required is not defined
