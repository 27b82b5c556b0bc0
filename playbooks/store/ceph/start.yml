---
- name: Let Ceph's services start again
  ansible.builtin.import_tasks: restartable.yml

- name: Start the monitors
  ansible.builtin.systemd_service:
    name: ceph-mon.target
    state: started

- name: Start the Ceph managers
  ansible.builtin.systemd_service:
    name: ceph-mgr.target
    state: started

- name: Start the storage VM
  ansible.builtin.systemd_service:
    name: cairn-storage-vm.service
    state: started
  when: inventory_hostname in _asked.with_storage_vm

- name: Start the OSDs
  ansible.builtin.systemd_service:
    name: ceph-osd.target
    state: started
