---
- name: Change the domain
  cairn.hci.domain: &change
    domains: ["{{ {'name': 'cairn-test'} | combine(domain_change) }}"]
  register: domain_first

- name: Change the domain again
  cairn.hci.domain: *change
  register: domain_second

- name: Check that the domain changed once, without a restart
  ansible.builtin.assert:
    that:
      - domain_first is changed
      - domain_first.domains[0].restart_required is not defined
      - domain_second is not changed
      - domain_second.domains[0].restart_required is not defined
    quiet: true
