---
# Each role with programs includes this, too, so that it also works alone or with --tags.
- name: Install the packages that the library needs
  ansible.builtin.apt: {name: "{{ __cairn_missing }}", install_recommends: false, lock_timeout: 600, cache_valid_time: 3600}
  vars:
    __cairn_missing: "{{ cairn_node.missing_packages | default([]) | intersect(['python3-libnbd', 'python3-xxhash', 'python3-zstandard']) }}"
  # With --tags, the role base may not have run. The timers use a new library at once.
  when:
    - not ansible_check_mode
    - __cairn_missing | length > 0
    - cairn_node.library | default(none) | cairn.hci.outdated_library

- name: Install the library
  cairn.hci.node_library:
  when: cairn_node.library | default(none) | cairn.hci.outdated_library
