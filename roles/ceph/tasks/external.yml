---
# First, so that a wrong key or monitor never replaces one that works.
- name: Check and claim the pools of the external cluster
  cairn.hci.step:
    ceph_external_pool:
      pools: "{{ cairn_plan.ceph.external.pools | cairn.hci.named }}"
      fsid: "{{ cairn_plan.ceph.fsid }}"
      monitors: "{{ cairn_plan.ceph.external.monitors }}"
      keyring: "{{ lookup('cairn.hci.checked', 'ceph_external').keyring }}"
      client: "{{ cairn_fence_client }}"
      guest_client: "{{ cairn_guest_client }}"
      address: "{{ cairn_plan.addresses[inventory_hostname].storage_ip }}"
      addresses: "{{ cairn_plan.addresses.values() | map(attribute='storage_ip') }}"
      replaces: "{{ lookup('cairn.hci.checked', 'ceph_external').replaces | default(omit) }}"
      new_cluster: "{{ not cairn_plan.ceph.exists }}"
      new_keys: "{{ _ceph_new_keys | default(false) and not ansible_check_mode }}"
      timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  # With pipelining, no key is written to a file on the controller.
  vars:
    ansible_pipelining: true
  # Check mode has not set up the storage network of a new node.
  when: cairn_node.ceph.ours or not ansible_check_mode

- name: Write ceph.conf and the key of the nodes
  cairn.hci.config_file:
    files:
      - path: /etc/ceph/ceph.external.json
        content: "{{ cairn_plan.ceph.external | to_nice_json }}\n"
      - path: /etc/ceph/ceph.{{ cairn_fence_client }}.keyring
        secret: "[{{ cairn_fence_client }}]\n\tkey = {{ cairn_external_keys[cairn_fence_client] }}\n"
      - path: /etc/ceph/ceph.conf
        content: "{{ lookup('ansible.builtin.template', 'external.conf.j2') }}"
  vars:
    ansible_pipelining: true
