---
- name: Read the old machines
  cairn.hci.vsphere_info:
    vsphere: "{{ _asked.vmware | combine({'password': url_password | string}) }}"
    machines: "{{ _asked.machines }}"
    folder: "{{ folder | default('', true) }}"
  # With pipelining, no password is written to a file.
  vars:
    ansible_pipelining: true
  register: vmware_found
