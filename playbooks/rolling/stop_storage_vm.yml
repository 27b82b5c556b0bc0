---
# Draining takes long, so check once more that Ceph can do without these OSDs.
- name: Check that the OSDs can be stopped
  ansible.builtin.import_tasks: can_stop_osds.yml

- name: Stop the storage VM
  ansible.builtin.systemd_service:
    name: cairn-storage-vm.service
    state: stopped

- name: Get the state of the storage VM
  cairn.hci.domain_info:
  register: rolling_domains

# systemd considers a failed unit stopped, although the storage VM may still run.
- name: Shut down the storage VM if it still runs
  cairn.hci.domain:
    name: "{{ rolling_running | first }}"
    power: stopped
    shutdown_timeout: "{{ rolling_running | cairn.hci.shutdown_timeout(hostvars) }}"
  vars:
    rolling_on: "{{ rolling_domains.domains | rejectattr('power', 'equalto', 'stopped') | map(attribute='name') }}"
    rolling_running: "{{ rolling_on | intersect(groups['storage_vms']) }}"
  when: rolling_running | length > 0
