---
- name: Install the program that upgrades Debian
  cairn.hci.config_file:
    files: "{{ base_upgrade_files + base_upgrade_holds | cairn.hci.named({'content': base_upgrade_hold}, 'path') }}"

# Not a module, because Python is replaced meanwhile.
- name: Install Debian 13
  ansible.builtin.raw: /usr/local/sbin/cairn-upgrade begin
  changed_when: true
