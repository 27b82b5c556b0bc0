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
        # After an interruption, days may have passed since the node was drained.
        - name: Check that the OSDs can be stopped
          ansible.builtin.import_tasks: can_stop_osds.yml
          when: ansible_facts.cairn_node.has_ceph

        - name: Check that the other monitors have a quorum
          cairn.hci.verb:
            checks: [upgrade_reboot]
          when: ansible_facts.cairn_node.has_ceph and ansible_facts.cairn_node.ceph.external is none

        - name: Wait for the storage outside Ceph
          ansible.builtin.import_tasks: await_storage.yml

        - name: Reboot into Debian 13
          ansible.builtin.import_tasks: rolling/reboot.yml

    - name: Clean up after the upgrade
      ansible.builtin.import_role:
        name: cairn.hci.base
        tasks_from: upgraded
