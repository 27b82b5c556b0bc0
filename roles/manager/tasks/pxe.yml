---
- name: Serve the installer by PXE
  when: lookup('cairn.hci.checked', 'manager_pxe')
  block:
    # The manager's own runs, AWX and other people have no image, and leave the one that is there.
    - name: Copy the installer
      ansible.builtin.copy:
        src: "{{ manager_pxe_source }}/{{ item }}"
        dest: "{{ manager_pxe_folder }}/"
        mode: "0644"
        directory_mode: "0755"
      loop: [options, snponly.efi, undionly.kpxe, vmlinuz, initrd.img]
      diff: false
      register: _manager_pxe_image
      when: (manager_pxe_source ~ '/initrd.img') is file

    - name: Look for the installer on the manager
      ansible.builtin.stat:
        path: "{{ manager_pxe_folder }}/initrd.img"
        get_checksum: false
      register: _manager_pxe_there
      when: _manager_pxe_image is skipped

    # A manager that was restored has none.
    - name: Report that there is no installer
      ansible.builtin.debug:
        msg: manager_pxe is set, but there is no installer; run 'make installer', then site.yml, in a clone of the repository.
      when: not _manager_pxe_there.stat.exists | default(true)

    - name: Configure the server for PXE
      cairn.hci.config_file:
        files:
          - {path: /usr/local/lib/cairn/cairn_pxe.py, content: "{{ manager_pxe_program }}", unit: cairn-pxe.service}
          - {path: "{{ manager_pxe_unit }}", content: "{{ lookup('ansible.builtin.template', 'cairn-pxe.service.j2') }}", unit: cairn-pxe.service}
      register: _manager_pxe_files

    # It reads the manager's key when it starts.
    - name: Start the server for PXE
      ansible.builtin.systemd_service:
        name: cairn-pxe.service
        state: "{{ (_manager_pxe_image is changed or _manager_pxe_files is changed or manager_renews) | ternary('restarted', 'started') }}"
        enabled: true
        daemon_reload: "{{ _manager_pxe_files is changed }}"
      when: not ansible_check_mode and _manager_pxe_there.stat.exists | default(true)

- name: Stop serving the installer
  when: not lookup('cairn.hci.checked', 'manager_pxe')
  block:
    - name: Stop the server for PXE
      ansible.builtin.systemd_service:
        name: cairn-pxe.service
        state: stopped
        enabled: false

    - name: Remove the server for PXE and the installer
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: ["{{ manager_pxe_folder }}", /usr/local/lib/cairn/cairn_pxe.py, "{{ manager_pxe_unit }}"]
