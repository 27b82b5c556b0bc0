---
- name: Create and revoke the users of S3
  cairn.hci.s3_user:
    users: "{{ cairn_plan.services.users }}"
    timeout: "{{ _services_timeout }}"
  when: "'s3' in cairn_plan.services.daemons + _services_stopping"

- name: Run the file system
  cairn.hci.ceph_fs: &file_system
    file_systems: ["{{ cairn_plan.services.file_system }}"]
    timeout: "{{ _services_timeout }}"
  when: "'mds' in cairn_plan.services.daemons"

- name: Create the shares
  cairn.hci.ceph_share:
    file_system: "{{ cairn_plan.services.file_system.name }}"
    shares: "{{ cairn_plan.services.shares }}"
    timeout: "{{ _services_timeout }}"
  when: "'mds' in cairn_plan.services.daemons"

- name: Let Pacemaker run the gateways and their address
  cairn.hci.cib:
    elements: "{{ cairn_plan.services | cairn.hci.service_elements(_services_files) }}"
  register: _services_cib
  when: cairn_plan.ha is not none

- name: Wait until Pacemaker has started or stopped the gateways
  cairn.hci.ha_info:
    wait: "{{ _services_timeout }}"
  when: cairn_plan.ha is not none and (_services_cib is changed or _services_stopping | length > 0) and not ansible_check_mode

- name: Stop the file system
  cairn.hci.ceph_fs: *file_system
  when: "'mds' in _services_stopping | difference(cairn_plan.services.daemons)"

- name: Delete the keys of former metadata servers
  cairn.hci.ceph_key:
    ceph_keys: "{{ cairn_plan.services.old_keys | cairn.hci.named({'state': 'absent'}) }}"
  when: cairn_plan.services.old_keys | length > 0
