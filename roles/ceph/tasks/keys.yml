---
- name: Create the Ceph keys, and revoke those that have left ceph_keys
  cairn.hci.ceph_key:
    client: mon.
    keyring: "{{ ceph_mon_keyring }}"
    ceph_keys: "{{ ceph_key_list }}"
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  when: inventory_hostname in ceph_monitor_names

- name: Note which keys are declared
  cairn.hci.config_file:
    path: /etc/ceph/ceph.declared-keys
    content: "{{ ceph_declared_keys | join('\n') }}\n"
  when: inventory_hostname in ceph_monitor_names

- name: Get the keys for nodes without a monitor
  cairn.hci.ceph_key_info:
    name: [client.bootstrap-osd, client.crash]
    with_secret: true
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  no_log: true
  register: _ceph_keys
  when: ansible_play_hosts | difference(ceph_monitor_names) | length > 0

- name: Install the keys on nodes without a monitor
  cairn.hci.config_file:
    files:
      - path: /var/lib/ceph/bootstrap-osd/ceph.keyring
        secret: "[client.bootstrap-osd]\n\tkey = {{ ceph_secrets['client.bootstrap-osd'] | default('') }}\n"
        owner: ceph
        group: ceph
      - path: /etc/ceph/ceph.client.crash.keyring
        secret: "[client.crash]\n\tkey = {{ ceph_secrets['client.crash'] | default('') }}\n"
        owner: ceph
        group: ceph
  no_log: true
  vars:
    ceph_secrets: "{{ _ceph_keys.ceph_keys | default([]) | items2dict(key_name='name', value_name='secret') }}"
    ansible_pipelining: true
  when: inventory_hostname not in ceph_monitor_names
