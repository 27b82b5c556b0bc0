---
- name: Upgrade Debian
  delegate_to: "{{ upgrade_system }}"
  become: "{{ upgrade_system != inventory_hostname }}"
  block:
    - name: Announce the longest task
      ansible.builtin.debug:
        msg: "{{ upgrade_system }}: installing Debian 13; follow it there with 'journalctl -f -u cairn-upgrade'."
      when: upgrade_system in upgrade_old

    - name: Install Debian 13
      ansible.builtin.import_role:
        name: cairn.hci.base
        tasks_from: upgrade
      when: upgrade_system in upgrade_old

    - name: Reboot into Debian 13
      ansible.builtin.import_tasks: reboot.yml
      when: upgrade_system in upgrade_old + upgrade_rebooting

    - name: Clean up after the upgrade
      ansible.builtin.import_role:
        name: cairn.hci.base
        tasks_from: upgraded
