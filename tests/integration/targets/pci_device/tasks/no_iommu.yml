---
- name: Disable the IOMMU with a kernel option
  ansible.builtin.copy:
    dest: /etc/default/grub.d/99-pci-device-test.cfg
    content: |
      GRUB_CMDLINE_LINUX="$GRUB_CMDLINE_LINUX amd_iommu=off intel_iommu=off"
    mode: "0644"

- name: Update the GRUB menu
  ansible.builtin.command: update-grub
  changed_when: true

- name: Reboot the node
  ansible.builtin.reboot:
    reboot_timeout: 1200

- name: Try to bind the controller
  cairn.hci.pci_device:
    device: "{{ __pci_device_nvme.address }}"
  register: pci_device_refused
  failed_when: pci_device_refused is not failed

- name: Check the error message
  ansible.builtin.assert:
    that: '"iommu=off disables its IOMMU" in pci_device_refused.msg'
