---
# Waits until what this node stores outside Ceph is on the others, too: the records in etcd, and the volumes of mirrored pools.
- name: Wait for etcd and for the second copies
  vars:
    rolling_seconds: "{{ rolling_timeout | default(3600) | int(3600) }}"
    rolling_quiet: "{{ [rolling_seconds | int, 30] | min }}"
  block:
    - name: Check etcd and the copies of this node's volumes
      cairn.hci.step:
        storage_info:
          wait: "{{ rolling_quiet }}"
      register: rolling_storage

    - name: Wait for what is missing
      when: rolling_storage.storage.missing | length > 0
      block:
        - name: Report what is missing
          ansible.builtin.debug:
            msg: "{{ inventory_hostname }} waits up to {{ rolling_seconds }} s: {{ rolling_storage.storage.missing | join(' ') }}"

        - name: Wait until nothing is missing
          cairn.hci.step:
            storage_info:
              wait: "{{ rolling_seconds | int - rolling_quiet | int }}"
          register: rolling_awaited

        - name: Fail if something is still missing
          ansible.builtin.assert:
            that: rolling_awaited.storage.missing | length == 0
            fail_msg: "{{ inventory_hostname }}: {{ rolling_awaited.storage.missing | join(' ') }} Fix that and run this again; it continues here."
            quiet: true
