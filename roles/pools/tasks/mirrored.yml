---
- name: Create the mirrored pools
  cairn.hci.step:
    mirrored_pool:
      pools: "{{ pools_wanted | cairn.hci.named | map('dict2items') | map('selectattr', 'key', 'in', ['name', 'devices', 'wipe']) | map('items2dict') | list }}"

- name: Keep udev out of the copies
  cairn.hci.config_file:
    path: /etc/udev/rules.d/57-cairn-mirrored.rules
    content: "{{ lookup('ansible.builtin.template', 'volumes.rules.j2') }}"
    state: "{{ pools_wanted | ternary('present', 'absent') }}"

- name: Install cairn-mirrored
  cairn.hci.config_file:
    files:
      - {path: /usr/local/lib/cairn/mirrored.py, content: "{{ 'programs.agent.drbd_service' | cairn.hci.launcher }}"}
      - {path: /usr/local/lib/cairn/drbd-handler, content: "{{ lookup('ansible.builtin.file', 'drbd-handler.sh', rstrip=false) }}", mode: "0755"}
      - {path: /etc/systemd/system/cairn-mirrored.service, content: "{{ lookup('ansible.builtin.file', 'cairn-mirrored.service', rstrip=false) }}"}

# It reads the list of pools in each round, so it can start before that is written.
- name: Start cairn-mirrored
  ansible.builtin.systemd_service:
    name: cairn-mirrored.service
    state: started
    enabled: true
    daemon_reload: true
  when: not cairn_node.services['cairn-mirrored.service'].ready
  register: _pools_mirrored
  # In check mode, the unit may not be installed yet.
  failed_when: _pools_mirrored is failed and not ansible_check_mode
