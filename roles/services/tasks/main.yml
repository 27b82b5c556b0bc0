---
# First, so that nothing else that is wrong keeps a key from being revoked.
- name: Set the keys of the clients
  cairn.hci.ceph_key:
    ceph_keys: >-
      {{ cairn_plan.services.clients.values() | map(attribute='ceph_keys') | flatten
         + cairn_plan.services.deleted_keys | cairn.hci.named({'state': 'absent'}) }}
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: cairn_plan.services is not none

- name: Set up the storage services
  ansible.builtin.include_tasks: "{{ (ansible_play_hosts is superset(cairn_plan.services.servers)) | ternary('serve.yml', 'limited.yml') }}"
  when: cairn_plan.services is not none
