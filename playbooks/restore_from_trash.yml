---
# ansible-playbook playbooks/restore_from_trash.yml -e image=... [-e pool=...] [-e id=...]
# Made by `make docs`; edit its entry in playbooks/vars/verbs.yml, or its function in plugins/module_utils/verbs/.
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: none
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_lock: false # The VM is claimed instead.
    need_pacemaker: false

- name: Restore an image from the trash
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Restore the image
      cairn.hci.step:
        run_verb:
          verb: volumes:restore_from_trash
          answers:
            image: "{{ image | default('') }}"
            pool: "{{ pool | default('') }}"
            id: "{{ id | default('') }}"
          nodes: "{{ groups['nodes'] }}"
          storage_vms: "{{ groups['storage_vms'] | default([]) }}"
