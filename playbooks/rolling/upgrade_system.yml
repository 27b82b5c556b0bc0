---
- name: Upgrade Debian
  delegate_to: "{{ upgrade_system }}"
  block:
    - name: Announce the longest task
      ansible.builtin.debug:
        msg: "{{ upgrade_system }}: installing Debian 13; follow it there with 'journalctl -f -u cairn-upgrade'."
      when: upgrade_system in _upgrade.old

    - name: Install Debian 13
      ansible.builtin.import_role:
        name: cairn.hci.base
        tasks_from: upgrade
      when: upgrade_system in _upgrade.old

    - name: Reboot into Debian 13
      when: upgrade_system in _upgrade.old + upgrade_rebooting
      block:
        - name: Check that the store can do without the node
          ansible.builtin.import_tasks: ../store/part.yml
          vars: {store_part: can_reboot}

        - name: Wait for the storage outside Ceph
          ansible.builtin.import_tasks: await_storage.yml

        - name: Reboot into Debian 13
          ansible.builtin.import_tasks: rolling/reboot.yml

    - name: Clean up after the upgrade
      ansible.builtin.import_role:
        name: cairn.hci.base
        tasks_from: upgraded
