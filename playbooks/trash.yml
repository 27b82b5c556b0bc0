---
# ansible-playbook playbooks/trash.yml
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: none
    need_pacemaker: false
    cluster_lock: false

- name: List the trash, and the images that no VM has
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  tasks:
    - name: Get the unused images
      cairn.hci.rbd_trash_info:
        nodes: "{{ groups['nodes'] }}"
      # Without Ceph, each node has other volumes.
      loop: "{{ [inventory_hostname] if ansible_facts.cairn_node.has_ceph else _asked.speakers }}"
      delegate_to: "{{ item }}"
      register: trash_found

    - name: Show the unused images
      ansible.builtin.debug:
        msg: "{{ trash_found.results | map(attribute='unused') | ansible.builtin.combine(list_merge='append_rp') | cairn.hci.trash_table }}"
