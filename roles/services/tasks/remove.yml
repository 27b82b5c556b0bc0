---
# Removes the daemons in _services_old from a node. Pacemaker has stopped the gateways.
- name: Stop the metadata server
  ansible.builtin.systemd_service:
    name: "{{ _services_mds }}"
    state: stopped
    enabled: false
  when: "'mds' in _services_old"

- name: Find the keys and settings of the daemons
  ansible.builtin.find:
    paths: [/etc/ceph]
    patterns: "{{ _services_old | map('regex_replace', '^(.+)$', 'ceph.client.cairn-\\1.*') }}"
  register: _services_found

- name: Remove the files of the daemons
  cairn.hci.config_file:
    files: "{{ _services_paths | cairn.hci.named({'state': 'absent'}, 'path') }}"
  vars:
    _services_paths: >-
      {{ _services_found.files | map(attribute='path')
         + _services_here.daemons | ternary([], [_services_pacemaker_file.path]) + _services_old | map('extract', _services_units) }}
