---
- name: Copy the image from the controller
  ansible.builtin.include_tasks: upload.yml
  when: storage_vm_own.upload is not none

- name: Create the disk of the storage VM
  cairn.hci.image_file:
    images: ["{{ storage_vm_own.image }}"]

- name: Remove the copied image
  ansible.builtin.file:
    path: /var/tmp/cairn.hci
    state: absent
  when: storage_vm_own.upload is not none or cairn_node.uploads

- name: Write the cloud-init seed
  cairn.hci.cloud_init_seed:
    seeds: "{{ [storage_vm_own.seed] | cairn.hci.with_user_data(hostvars) }}"
  vars:
    ansible_pipelining: true

- name: Reserve the disk controllers for the storage VM
  cairn.hci.pci_device:
    devices: "{{ cairn_plan.nodes[inventory_hostname].pci_devices }}"
  # In check mode, the reboot that enables the IOMMU has not happened.
  when: not (ansible_check_mode and cairn_plan.nodes[inventory_hostname].kernel.reboot)

- name: Define and start the storage VM
  cairn.hci.domain:
    domains: ["{{ storage_vm_own.domain }}"]
    domain_type: "{{ cairn_plan.nodes[inventory_hostname].vm_domain_type }}"
  register: _storage_vm_domain

- name: Show which changes need a restart
  ansible.builtin.debug:
    msg: >-
      {{ storage_vm_name }}: {{ _storage_vm_domain.domains[0].restart_fields | join(', ') }} will change at the next start
      (playbooks/rolling_reboot.yml restarts it, one node at a time).
  when: _storage_vm_domain.domains[0].restart_required is defined

- name: Install the library
  ansible.builtin.include_role:
    name: cairn.hci.cairn
    tasks_from: library

- name: Install the service of the storage VM
  cairn.hci.config_file:
    files: "{{ storage_vm_files }}"

- name: Enable the service of the storage VM
  ansible.builtin.systemd_service:
    name: cairn-storage-vm.service
    state: started
    enabled: true
  register: _storage_vm_service
  # In check mode, the unit may not be installed yet.
  failed_when: _storage_vm_service is failed and not ansible_check_mode
