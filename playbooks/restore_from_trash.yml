---
# ansible-playbook playbooks/restore_from_trash.yml -e image=web1.disk1 [-e pool=vms] [-e id=5e3a1f6b8b45]
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: none
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_pacemaker: false
    cluster_lock: false

- name: Restore an image from the trash
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Restore the image
      cairn.hci.rbd_trash:
        name: "{{ image | default('') or omit }}"
        pool: "{{ pool | default('') or omit }}"
        id: "{{ id | default('') | string }}"
        state: restored
