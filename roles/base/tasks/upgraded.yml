---
- name: Remove the program that has upgraded Debian
  cairn.hci.config_file:
    files: >-
      {{ (base_upgrade_files | map(attribute='path') + base_upgrade_holds + ['/etc/systemd/system/multi-user.target.wants/cairn-upgrade.service'])
         | cairn.hci.named({'state': 'absent'}, 'path') }}

- name: Remove what was prepared for the upgrade
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: [/var/lib/cairn/upgrade, /var/cache/cairn-upgrade]
