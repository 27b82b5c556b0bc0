---
- name: Show which VMs can't get the certificates
  ansible.builtin.debug:
    msg: "{{ cairn_plan.secure_boot.notes }}"
  run_once: true
  when: cairn_plan.secure_boot.notes | length > 0

- name: Add the certificates on a node that can have them
  when: cairn_plan.secure_boot.images | length > 0
  delegate_to: "{{ cairn_plan.secure_boot.node | default(cairn_plan.speaker, true) }}"
  run_once: true
  block:
    - name: Look for the package with the certificates
      ansible.builtin.stat:
        path: /usr/bin/virt-fw-vars
      register: _vm_firmware_tools

    - name: Install the package with the certificates
      ansible.builtin.apt:
        name: python3-virt-firmware
        install_recommends: false
        lock_timeout: 600
        update_cache: true
      when: not (_vm_firmware_tools.stat.exists or ansible_check_mode)

    - name: Add the certificates to the variables of UEFI
      cairn.hci.step:
        secure_boot_certificates:
          images: "{{ cairn_plan.secure_boot.images | rejectattr('name', 'in', (_vm_spared + _vm_outside) | map('regex_replace', '$', '.nvram')) }}"
          client: "{{ cairn_guest_client }}"
          timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
