---
storage_vm_name: "{{ cairn_plan.nodes[inventory_hostname].storage_vm }}"
storage_vm_own: "{{ cairn_plan.storage_vms[storage_vm_name] }}"

# The packages that the role base installs in the storage VM.
_storage_vm_base: "{{ lookup('ansible.builtin.file', role_path ~ '/../base/vars/main.yml') | ansible.builtin.from_yaml }}"

storage_vm_files:
  - path: /usr/local/lib/cairn/storage_vm.py
    content: "{{ 'programs.agent.storage_vm' | cairn.hci.launcher }}"
  - path: /etc/systemd/system/cairn-storage-vm.service
    content: "{{ lookup('ansible.builtin.template', 'cairn-storage-vm.service.j2') }}"
  - path: /etc/systemd/system/libvirt-guests.service.d/cairn-storage-vm.conf
    content: "{{ lookup('ansible.builtin.template', 'libvirt-guests.service.j2') }}"
