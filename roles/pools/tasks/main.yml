---
- name: Install the library
  ansible.builtin.include_role:
    name: cairn.hci.cairn
    tasks_from: library
  when: _pools_kinds | length > 0 or _pools_stored_here

- name: Set up the local pools
  ansible.builtin.include_tasks: local.yml
  vars:
    _pools_kind: local
  when: _pools_kind in _pools_kinds

- name: Set up the mirrored pools
  ansible.builtin.include_tasks: mirrored.yml
  vars:
    _pools_kind: mirrored
  when: _pools_kind in _pools_kinds

- name: Set up the pools on NFS
  ansible.builtin.include_tasks: nfs.yml
  vars:
    _pools_kind: nfs
  when: _pools_kind in _pools_kinds

- name: Set up the pools on a SAN
  ansible.builtin.include_tasks: san.yml
  vars:
    _pools_kind: san
    ansible_pipelining: true # No password is written to a file on the controller.
  when: _pools_kind in _pools_kinds

- name: Let libvirt acquire and release the disks of VMs
  ansible.builtin.include_tasks: hook.yml
  when: _pools_kinds | length > 0 or _pools_stored_here

- name: Keep seeds and UEFI variables in the store
  ansible.builtin.include_tasks: stored.yml
  when: _pools_stored_here

# Last, so that no program of the node uses a pool that is half set up.
- name: Tell the node's programs its pools
  cairn.hci.config_file:
    path: /etc/cairn/pools.json
    content: "{{ _pools_here | to_nice_json }}\n"
    mode: "0644"
  when: _pools_here | length > 0 or '/etc/cairn/pools.json' in cairn_node.files | default({}, true)
