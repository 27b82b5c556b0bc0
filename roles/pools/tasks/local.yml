---
- name: Create the local pools
  cairn.hci.step:
    local_pool:
      pools: "{{ pools_wanted | cairn.hci.named | map('dict2items') | map('selectattr', 'key', 'in', ['name', 'devices', 'wipe']) | map('items2dict') | list }}"

- name: Keep udev out of the local volumes
  cairn.hci.config_file:
    path: /etc/udev/rules.d/57-cairn-local.rules
    content: "{{ lookup('ansible.builtin.template', 'volumes.rules.j2') }}"
    state: "{{ pools_wanted | ternary('present', 'absent') }}"
