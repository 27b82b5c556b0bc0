---
# ansible-playbook playbooks/empty_trash.yml [-e vms=...] [-e older_than=DAYS] [-e everything=true] [-e up_to=...]
- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: empty_trash
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_lock: false # Each VM is claimed instead.
    need_pacemaker: false

# Each node has other volumes in its local pools.
- name: Delete images in the trash for good
  hosts: "{{ query('cairn.hci.decided', '_asked.with_pools') }}"
  gather_facts: false
  tasks:
    - name: Empty the trash
      cairn.hci.step:
        run_verb:
          verb: volumes:empty_trash
          answers:
            vms: "{{ vms | default('') | cairn.hci.comma_separated | join(',') }}"
            older_than: "{{ older_than | default('') }}"
            everything: "{{ everything | default('') }}"
            up_to: "{{ up_to | default('') }}"
          nodes: "{{ groups['nodes'] }}"
          storage_vms: "{{ groups['storage_vms'] | default([]) }}"
      throttle: 1
      register: trash_emptied

    - name: Show the deleted images
      ansible.builtin.debug:
        msg: "{{ trash_emptied.moved }}"
      when: trash_emptied.moved is defined
