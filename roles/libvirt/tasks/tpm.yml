---
- name: Install cairn-tpm
  cairn.hci.config_file:
    files:
      - {path: /usr/local/lib/cairn/tpm.pool, content: "{{ cairn_plan.vm_pool }}\n"}
      - path: /usr/local/lib/cairn/bound_tpm.py
        content: "{{ 'programs.agent.bound_tpm' | cairn.hci.launcher(daemon=true) }}"
        unit: cairn-tpm.service
      - path: /etc/systemd/system/cairn-tpm.service
        content: "{{ lookup('ansible.builtin.file', 'cairn-tpm.service', rstrip=false) }}"
        unit: cairn-tpm.service
      - path: /etc/libvirt/hooks/qemu.d/cairn-tpm
        content: "{{ lookup('ansible.builtin.file', 'tpm-hook.sh', rstrip=false) }}"
        mode: "0755"
  register: _libvirt_tpm

# libvirt only looks for hooks when it starts or reloads. The service is enabled afterwards, so an interrupted run repeats this.
- name: Let libvirt find the hook
  ansible.builtin.systemd_service:
    name: libvirtd.service
    state: reloaded
  when:
    - not cairn_node.services['cairn-tpm.service'].enabled
    - not (ansible_check_mode and 'libvirt-daemon-system' in cairn_node.missing_packages)
  # On a new node, the daemon still has Debian's idle timeout, and may end just now. The second attempt starts it.
  retries: 1
  delay: 1

- name: Start cairn-tpm
  ansible.builtin.systemd_service:
    name: cairn-tpm.service
    state: restarted
    enabled: true
    daemon_reload: true
  when: _libvirt_tpm is changed or not cairn_node.services['cairn-tpm.service'].enabled
  register: _libvirt_tpm_started
  # In check mode, the unit may not be installed yet.
  failed_when: _libvirt_tpm_started is failed and not ansible_check_mode
