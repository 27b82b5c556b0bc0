---
# A VM can only have CDs that preflight finds in the cluster, so everything else is checked without them first.
- name: Check the inventory and the nodes
  ansible.builtin.import_playbook: ../../steps/preflight.yml

- name: Import the CDs
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars:
    import_folder: "/var/lib/cairn-upload/{{ vm }}"
  tasks:
    - name: Copy the files to the node
      ansible.builtin.include_tasks: upload.yml
      when: import_from.kind == 'controller'

    - name: Copy the CDs
      cairn.hci.step:
        rbd_import:
          machine: "{{ vm }}.cdroms"
          disks: "{{ import_machine.cdroms | cairn.hci.import_disks(import_images, import_copies) | map('combine', {'copied': true}) }}"
      vars:
        import_images: "{{ import_vm | cairn.hci.import_cds(cairn_plan.vm_pool) }}"
        import_copies: "{{ (import_from.kind == 'controller') | ternary(import_folder, '') }}"
      delegate_to: "{{ import_from.host if import_from.kind == 'node' else inventory_hostname }}"

    - name: Put the CDs into the drives of the VM
      ansible.builtin.add_host:
        name: "{{ vm }}"
        vm_images: "{{ import_vm.vm_images }}"
        vm_cdroms: "{{ import_vm.vm_cdroms }}"
      changed_when: false
