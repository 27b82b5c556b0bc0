---
- name: Install cairn-san
  cairn.hci.config_file:
    files:
      - {path: /usr/local/sbin/cairn-san, content: "{{ 'programs.agent.san' | cairn.hci.launcher }}", mode: "0755"}
      - {path: /etc/systemd/system/cairn-san.service, content: "{{ lookup('ansible.builtin.file', 'cairn-san.service', rstrip=false) }}"}
      - {path: /etc/systemd/system/cairn-san.timer, content: "{{ lookup('ansible.builtin.file', 'cairn-san.timer', rstrip=false) }}"}

- name: Connect to the LUNs
  cairn.hci.step:
    san_access:
      cluster: "{{ cairn_plan.fsid }}"
      pools: "{{ pools_wanted | cairn.hci.named | map('dict2items') | map('selectattr', 'key', 'in', ['name', 'wwids', 'iscsi']) | map('items2dict') | list }}"

- name: Keep udev out of the volumes on the SAN
  cairn.hci.config_file:
    path: /etc/udev/rules.d/57-cairn-san.rules
    content: "{{ lookup('ansible.builtin.template', 'volumes.rules.j2') }}"
    state: "{{ pools_wanted | ternary('present', 'absent') }}"

- name: Set up the pools on the SAN
  vars:
    _pools_san: "{{ pools_wanted | cairn.hci.named | map('dict2items') | map('selectattr', 'key', 'in', ['name', 'wwids']) | map('items2dict') | list }}"
  block:
    - name: Create the pools on the SAN
      cairn.hci.step:
        san_pool:
          cluster: "{{ cairn_plan.fsid }}"
          pools: "{{ _pools_san }}"
      when: pools_creator

    - name: Check that the other nodes see them
      cairn.hci.step:
        san_pool:
          cluster: "{{ cairn_plan.fsid }}"
          pools: "{{ _pools_san }}"
          create: false
      when: not pools_creator
