---
# ansible-playbook playbooks/trash.yml
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: none
    need_pacemaker: false
    cluster_lock: false

# Each node has other volumes in its local pools.
- name: List the trash, and the images that no VM has
  hosts: "{{ query('cairn.hci.decided', '_asked.speakers') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Get the unused images
      cairn.hci.rbd_trash_info:
        nodes: "{{ groups['nodes'] }}"
      register: trash_found

    - name: Show the unused images
      ansible.builtin.debug:
        msg: "{{ trash_unused | ansible.builtin.combine(list_merge='append_rp') | cairn.hci.trash_table }}"
      vars:
        trash_unused: "{{ ansible_play_hosts | map('extract', hostvars, ['trash_found', 'unused']) }}"
      when: inventory_hostname == ansible_play_hosts[0]
