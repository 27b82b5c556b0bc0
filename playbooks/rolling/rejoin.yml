---
# After a node is up again: wait for its data, and move its VMs back.

# When a remote node has shut down, Pacemaker only connects to it at its next decision, which may be 15 minutes away.
- name: Let Pacemaker connect to a remote node
  ansible.builtin.command: crm_attribute --name last-lrm-refresh --update {{ now().timestamp() | int }}
  delegate_to: "{{ speaker }}"
  changed_when: false
  when: ansible_facts.cairn_node.ha.remote | default(false)

- name: Wait until the node is in the cluster again
  cairn.hci.cluster_node_info:
    name: "{{ inventory_hostname }}"
  delegate_to: "{{ speaker }}"
  register: rolling_node
  until: rolling_node.nodes is defined and rolling_node.nodes[0].online
  retries: 120
  delay: 5

- name: Wait until the storage is healthy
  ansible.builtin.import_tasks: ../store/part.yml
  vars: {store_part: healthy, rolling_unwell: " is up again, but Ceph is not healthy"}

- name: Wait for the storage outside Ceph
  ansible.builtin.import_tasks: await_storage.yml

- name: Move the VMs back
  ansible.builtin.import_tasks: ../node/refill.yml
  vars: {undrain_names: ["{{ inventory_hostname }}"], _refill_seconds: "{{ rolling_timeout | default(3600) | int(3600) }}", _refill_live: true}
  delegate_to: "{{ speaker }}"

- name: Let the store stop waiting for the node
  ansible.builtin.import_tasks: ../store/part.yml
  vars: {store_part: release}
  delegate_to: "{{ speaker }}"

- name: Record that this node is done
  cairn.hci.cluster_node:
    name: "{{ inventory_hostname }}"
    availability: active
    attributes: "{{ {campaign: ''} }}"
  delegate_to: "{{ speaker }}"
