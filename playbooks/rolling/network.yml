---
# The node leaves the cluster first. Then, whatever happens to its links, it isn't fenced, disturbs no guest and blocks no data.

- name: Let the store's services start again
  ansible.builtin.import_tasks: ../store/part.yml
  vars: {store_part: restartable}

- name: Start the services that an interrupted run may have left stopped
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: started
  loop: "{{ network_services }}"

- name: Take the node out of service
  when: network_member
  block:
    - name: Wait until the node is in the cluster
      cairn.hci.cluster_node_info:
        name: "{{ inventory_hostname }}"
      delegate_to: "{{ speaker }}"
      register: rolling_node
      until: rolling_node.nodes is defined and rolling_node.nodes[0].online
      retries: 60
      delay: 2

    - name: Record that the network of this node changes
      cairn.hci.cluster_node:
        name: "{{ inventory_hostname }}"
        attributes: "{{ {campaign: 'changes'} }}"
      delegate_to: "{{ speaker }}"

    - name: Move the VMs away
      ansible.builtin.import_tasks: leave.yml

- name: Wait until the storage is healthy (without high availability)
  ansible.builtin.import_tasks: healthy.yml
  when: not network_member

- name: Change the network while the node is out of the cluster
  block:
    - name: Stop the cluster and storage services
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: stopped
      loop: "{{ network_services | reverse }}"

    - name: Change the network of this node
      ansible.builtin.import_role:
        name: cairn.hci.network
        tasks_from: change
  always:
    - name: Start the cluster and storage services
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: started
      loop: "{{ network_services }}"

    - name: Return the node to the cluster
      ansible.builtin.import_tasks: rejoin.yml
      when: network_member

    - name: Wait until the storage is healthy again (without high availability)
      ansible.builtin.import_tasks: healthy.yml
      when: not network_member
