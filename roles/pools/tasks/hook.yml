---
- name: Install libvirt's hook for the volumes
  cairn.hci.config_file:
    files:
      - {path: /usr/local/lib/cairn/volumes.py, content: "{{ 'programs.agent.volumes' | cairn.hci.launcher }}"}
      - {path: /etc/libvirt/hooks/qemu.d/cairn, content: "{{ lookup('ansible.builtin.file', 'hook.sh', rstrip=false) }}", mode: "0755"}
  register: _pools_hook

# libvirt only looks for hooks when it starts or reloads. The list of pools is written later, so an interrupted run repeats this.
- name: Reload libvirt
  ansible.builtin.systemd_service:
    name: libvirtd.service
    state: reloaded
  when:
    - _pools_hook is changed or (_pools_kinds | length > 0 and not cairn_node.pools | default({}, true))
    - not (ansible_check_mode and 'libvirt-daemon-system' in cairn_node.missing_packages)
