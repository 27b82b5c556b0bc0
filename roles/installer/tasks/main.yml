---
- name: Install the system
  when: cairn_node.in_memory
  block:
    - name: Check the disks for the system
      cairn.hci.step:
        installation: &installation
          name: "{{ inventory_hostname }}"
          disks: "{{ lookup('cairn.hci.checked', 'installer_disks') }}"
          wipe: "{{ lookup('cairn.hci.checked', 'installer_wipe') }}"
          # A filter skips disks that are in use.
          osd_devices: "{{ [] if lookup('cairn.hci.checked', 'ceph_osd_filter') else lookup('cairn.hci.checked', 'ceph_osd_devices') }}"
          osd_db_devices: "{{ lookup('cairn.hci.checked', 'ceph_osd_db_devices') }}"
      check_mode: true
      diff: false
      changed_when: false

    - name: Copy the system to the disks
      cairn.hci.step:
        installation: *installation

- name: Boot the installed system
  when: cairn_node.in_memory and not ansible_check_mode
  block:
    # If the installer boots again, it has another host key, and SSH refuses it. The last task reports that.
    - name: Reboot into the installed system
      ansible.builtin.reboot:
        reboot_timeout: "{{ lookup('cairn.hci.checked', 'installer_reboot_timeout') }}"
      failed_when: false

    - name: Check where the system runs from
      ansible.builtin.stat:
        path: /run/cairn-installer
      register: _installer_after
      ignore_unreachable: true

    - name: Fail if the node has not booted from its disk
      ansible.builtin.assert:
        that: not _installer_after.stat.exists | default(true)
        fail_msg: >-
          The system is installed, but {{ inventory_hostname }} has not come back from its disk; if its console shows the installer again, remove
          the medium or put the disk first in the boot order, then reboot it and run this again.
        quiet: true
