---
# ansible-playbook playbooks/move_to_trash.yml -e image=web1.disk1 [-e pool=vms]
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: none
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_pacemaker: false
    cluster_lock: false

- name: Move an unused image to the trash
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Move the image to the trash
      cairn.hci.rbd_trash:
        name: "{{ image | default('') or omit }}"
        pool: "{{ pool | default('') or omit }}"
        id: "{{ id | default('') | string }}"
        state: trashed
        nodes: "{{ groups['nodes'] }}"
